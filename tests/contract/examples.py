"""Valid requests that fill the gateway and the control plane with data. Random requests rarely succeed, so these check most successes."""

from datetime import datetime, timedelta, timezone
from pathlib import Path

from installation import until

HERE = Path(__file__).resolve().parent
CONFIG = HERE.parents[1] / "config"
# No flow in these files calls another system.
APPLIED = ["sites", "roles", "people", "three-buildings/devices", "areas", "pools", "policies", "flows/visitor", "site-flows/*"]
ANNA, LEA, PASSWORD = "anna@example.com", "lea@example.com", "correct horse battery staple"
LOGO = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 10 10"><rect width="10" height="10"/></svg>'
FLOW = "{ document: { dsl: '1.0.3', namespace: contract, name: short, version: '1.0.0' }, do: [ { only: { set: { done: true } } } ] }"
SCENARIO = "{ scenario: It ends, given: { resources: [ . ] }, when: [ { start: { flow: short } } ], expect: { status: completed } }"


def use_gateway(session, folder, control_plane_url):
    declare(session.call, folder, control_plane_url)
    for part in [use_people, use_access, use_devices, use_flows, use_visits, use_emergency, use_records]:
        part(session.call)


def log_in(call, person):
    return call("logIn", {"code": call("createLoginCode", person=person)["code"], "password": PASSWORD})["token"]


def declare(call, folder, control_plane_url):
    files = [file for pattern in ["profiles/*", "connectors/roundup", *APPLIED] for file in sorted(CONFIG.glob(f"{pattern}.yaml"))]
    call("applyResources", "\n---\n".join(file.read_text() for file in files))
    (folder / "secrets").mkdir(exist_ok=True)
    (folder / "secrets/arrivals").touch(mode=0o600)
    (folder / "secrets/arrivals").write_text("the-secret-of-the-webhook")
    call("applyResources", (HERE / "resources.yaml").read_text().replace("CONTROL_PLANE", control_plane_url))
    call("applyResources", "{ kind: role, name: porter, allows: [ view ] }", dry_run="true")
    call("applyResources", "{ kind: role, name: porter, allows: [ view ] }")
    call("callWebhook", "{}", name="arrivals", login="the-secret-of-the-webhook")
    for kind, name in [("role", "porter"), ("person", ANNA), ("device", "hq/turnstile-1"), ("site", "hq"), ("area", "car-park")]:
        call("showResource", kind=kind, name=name)
    call("deleteResource", kind="role", name="porter")
    call("deleteResource", kind="policy", name="contractors", login=log_in(call, "olga@example.com"))
    call("showConnection", name="tickets")
    call("showPolicy", name="visitors-need-a-host")
    call("showLibraryItem", name="spalla/attendance")
    call("deployLibraryItem", {"reason": "An example"}, name="spalla/excursion")
    call("keepLibraryItem", name="spalla/excursion")
    call("changeOrganisation", {"title": "Example", "visits_kept_days": 90})
    call("setLogo", LOGO)
    call("removeLogo")
    call("setLogo", LOGO)
    call("setWelcomePicture", LOGO)
    call("removeWelcomePicture")
    call("setWelcomePicture", LOGO)
    call("changeBuilding", {"address": "1 Main Street"}, site="hq")
    call("showBuilding", site="hq")
    call("uploadFloorPicture", LOGO, site="hq")
    call("showOverview")
    call("listFloors", site="hq")
    call("showFloorPicture", site="hq", number=0)


def use_people(call):
    lea = log_in(call, LEA)
    call("changePassword", {"old": PASSWORD, "new": PASSWORD + "!"}, login=lea)
    call("logOut", login=call("logIn", {"person": LEA, "password": PASSWORD + "!"})["token"])
    call("endSessions", person=LEA)
    call("removeLogin", person=LEA)
    call("exportPersonalData", person=LEA)
    call("previewErasure", person=LEA)
    call("erasePerson", {}, person=LEA)
    ravi = log_in(call, "ravi@example.com")
    call("whoAmI", login=ravi)
    call("listPasskeys", login=ravi)
    call("chooseChannels", {"channels": ["mail"]}, login=ravi)
    call("showOwnChannels", login=ravi)
    call("startPushSubscription", login=ravi)
    machine = call("requestMachineLogin", {"name": "ravi@laptop"})
    secret = {"code": machine["code"], "secret": machine["secret"]}
    call("takeMachineSession", secret)
    call("showMachineLogin", code=machine["code"], login=ravi)
    call("answerMachineLogin", {"allow": True}, code=machine["code"], login=ravi)
    call("takeMachineSession", secret)
    for name in ["dashboard", "old"]:
        call("createToken", {"name": name, "allows": ["view"], "valid_days": 1})
    call("removeToken", name="old")
    call("createToken", {"name": "cloud", "allows": ["view", "people", "lockdown"]})
    call("explainPermission", person=ANNA, verb="view", site="hq")


def use_access(call):
    call("applyResources", "{ kind: access-group, name: archivists }")
    call("previewGroupMembers", {"add": [ANNA]}, name="archivists")
    call("showDoorHistory", site="hq", name="turnstile-1")
    call("exportDoorHistory", site="hq", name="turnstile-1", format="csv")
    call("readDoorSheet", "Name,Profile\nSide door,room-lock\n")
    call("readHolidayList", "Date,Name\n2030-01-01,New Year\n")
    call("savePeopleList", {"columns": {"Mail": "id", "Remark": ""}, "statuses": {"employed": True}})
    call("importWatchList", "Name,Reason\nIvy Imported,Banned\n", dry_run="true")
    call("takeOverPins", {"pins": [{"person": "sam@example.com", "pin": "274913"}]})
    sam = log_in(call, "sam@example.com")
    call("showOwnPin", login=sam)
    call("chooseOwnPin", {"pin": "830571"}, login=sam)
    card = call("addSpareCard", {"card": "90417"})["id"]
    # A spare card replaces a card of the borrower's own.
    call("applyResources", "{ kind: person, id: finn@example.com, name: Finn Forgetful, cards: [ '90418' ] }")
    call("lendSpareCard", {"person": "finn@example.com", "hours": 8}, id=card)
    call("listSpareCards")
    call("takeBackSpareCard", id=card)


def use_devices(call):
    call("addDevice", {"id": "hq/side-door", "profile": "room-lock"})
    for read in ["showDevice", "checkDevice"]:
        call(read, site="hq", name="side-door")
    call("recordDoorTest", {"egress": "mechanical"}, site="hq", name="side-door")
    call("listDevices", states="true", limit=5)
    call("addServiceClient", {"name": "display"})
    call("showServiceClient", name="display")
    for action in ["revoke", "rotate"]:
        call("changeDeviceLogin", site="hq", name="side-door", action=action)
        call("changeServiceClientLogin", name="display", action=action)


def use_flows(call):
    call("checkFlow", FLOW, diagram="true", document="true")
    call("testFlow", {"resources": FLOW, "scenarios": SCENARIO, "faults": True})
    unused = {"namespace": "contract", "name": "unused", "version": "1.0.0"}
    call("drawFlow", **unused)
    for action in ["enable", "disable"]:
        call("switchFlow", **unused, action=action)
    call("removeFlow", **unused)
    call("showFlowSettings", namespace="spalla", name="visitor", site="hq")
    call("changeFlowSettings", {"enabled": True}, namespace="spalla", name="visitor")
    instances = [call("startInstance", {"flow": "contract/ask", "input": value})["instance"] for value in [{}, "text", [1], 7]]
    items = [until("it asks", lambda id=id: call("listWorkItems", instance=id))[0]["id"] for id in instances]
    for action in ["suspend", "resume", "cancel"]:
        call("operateInstance", {"reason": "An example"}, id=instances[0], action=action)
    call("completeWorkItem", {"choice": "approve"}, id=items[1], login=log_in(call, ANNA))
    link = call("createWorkItemLink", {}, id=items[2])["path"].rsplit("/", 1)[1]
    call("showWorkItemLink", token=link)
    call("answerWorkItemLink", {"choice": "reject"}, token=link)
    call("showWorkItemLink", token=link)
    call("showWorkItem", id=items[3])
    for instance in instances:
        for read in ["showInstance", "drawInstance", "showInstanceTimeline", "showTrace"]:
            call(read, id=instance)
    call("listInstances", status="all")


def use_visits(call):
    now = datetime.now(timezone.utc)

    def invite(name, hours):
        times = {"from": (now + timedelta(hours=hours)).isoformat(), "until": (now + timedelta(hours=hours + 3)).isoformat()}
        visitor = {"name": name, "email": f"{name.split()[0].lower()}@example.org"}
        visit = call("createVisit", {"site": "hq", "host": ANNA, "visitor": visitor, **times})["id"]
        until("the visit is expected", lambda: any(row["id"] == visit for row in call("listVisits")))
        return visit

    vera, later, absent, kim = invite("Vera Visitor", 0), invite("Lars Later", 2), invite("Abe Absent", 2), invite("Kim Kiosk", 0)
    call("remindVisitor", id=later)
    call("changeVisit", {"until": (now + timedelta(hours=6)).isoformat()}, id=later)
    call("cancelVisit", {"reason": "Postponed"}, id=absent)
    call("checkInAtKiosk", {"code": call("showVisit", id=kim)["journey"]["code"]})
    call("checkInVisitor", {}, id=vera)
    call("undoVisitorCheckIn", id=vera)
    call("checkInVisitor", {"id_checked": True}, id=vera)
    call("checkInVisitor", {}, id=later)
    for visit in [vera, kim, later]:
        instance = call("showVisit", id=visit)["instance"]
        item = until("the host is asked", lambda instance=instance: call("listWorkItems", instance=instance, to=f"user:{ANNA}"))
        call("completeWorkItem", {"choice": "approve"}, id=item[0]["id"], login=log_in(call, ANNA))
    credential = until("the pass is issued", lambda: call("showVisit", id=vera)["credential"])
    qr_code = call("readCredentialToken", id=credential)["token"]
    call("checkCredential", {"token": qr_code})
    call("showPass", token=qr_code)
    call("readVisitPass", id=vera)
    until("the pass is issued", lambda: call("showVisit", id=later)["credential"])
    call("openVisitEarly", id=later)
    call("exportPersonalData", person=ANNA)
    call("previewErasure", person=ANNA.upper())
    call("searchBuildings", text="Vera")
    call("find", text="Vera")
    call("showResourceRights", kind="person", name=ANNA)
    call("changeFlowSettings", {"values": {"agreement_text": "Be careful", "id_check": "reception"}}, namespace="spalla", name="visitor")
    guest = call("registerAtKiosk", {"visitor": {"name": "Walt Walk-in"}, "host": "Anna Host"})["token"]
    until("the visitor has to sign", lambda: call("showGuestVisit", token=guest)["agreement"])
    call("signAsGuest", {"name": "Walt Walk-in"}, token=guest)
    sue = invite("Sue Signer", 0)
    call("checkInVisitor", {}, id=sue)
    call("signForVisitor", {"name": "Sue Signer"}, id=sue)
    until("reception has to check the document", lambda: call("listWorkItems", instance=call("showVisit", id=sue)["instance"]))
    call("checkVisitorId", {"valid": True}, id=sue)
    for visit in [vera, later, absent]:
        call("showVisit", id=visit)
    for file_format in ["csv", "json", "xlsx"]:
        call("exportVisits", format=file_format)
    entries = [call("addWatchEntry", {"names": [name], "reason": "Banned"}) for name in ["Bob Banned", "Paul Pardoned"]]
    call("removeWatchEntry", id=entries[1]["id"])
    call("checkOutVisitor", {"returns": True}, id=vera)
    call("recordVisitorLeft", id=later)
    call("checkOutAtKiosk", {"visitor": "Kim Kiosk"})
    call("suggestKioskHosts", search="Ann")
    call("showMilestones", id=call("showVisit", id=sue)["instance"])


def use_emergency(call):
    call("showArea", name="main-entrance")
    call("confirmAreaRule", name="main-entrance")
    call("forgiveInArea", {"all": True}, name="main-entrance")
    call("markInRollCall", {"marks": [{"id": "1", "name": "Bob Plumber", "state": "needs-help"}]}, site="hq")
    call("finishRollCall", {"started_at": call("showRollCall", site="hq")["started_at"]}, site="hq")


def use_records(call):
    record = call("searchAudit", limit=1000)[0]
    for file_format in ["csv", "json", "xlsx"]:
        call("exportAudit", format=file_format)
    call("confirmArchive", {name: record[name] for name in ["group", "seq", "hash"]})
    call("pruneHistory", {"kind": "traces", "before": "2020-01-01T00:00:00Z"})
    call("takeRestartTurn")
    call("changeCertificates", {"request": {"purpose": "mesh"}}, node=1)
    call("testPolicies", "{ kind: policy, name: new, applies_to: { actions: [ approval ] }, require: { other_person: true } }", days=1)
    # Only a mesh without a leader has a promotion to show.
    call("previewPromotion", expect=409)
    call("inviteGateway", {"site": "plant"})


def use_control_plane(session, password):
    call = session.call
    building = until("the building is connected", lambda: [row for row in call("listBuildings") if row["site"] == "hq"])[0]["id"]
    call("setLabels", {"labels": ["offices"]}, id=building)
    call("logOut", login=call("logIn", {"person": "olga", "password": password})["token"])
    passwords = [call("giveRole", {"name": name, "organisation": "example", "role": "viewer"})["password"] for name in ["vic", "val"]]
    vic = call("logIn", {"person": "vic", "password": passwords[0]})["token"]
    call("changePassword", {"old": passwords[0], "new": PASSWORD}, login=vic)
    call("takeRole", name="val", organisation="example")
    call("claimMesh", {"code": call("createCode", {})["code"].rsplit("/", 1)[1], "organisation": "other", "mesh": "shop"})
    call("revokeMesh", organisation="other", mesh="shop")
    call("showMeshTotals", organisation="example", mesh="campus")
    documents = "{ kind: role, name: courier, allows: [ view ] }"
    rollout = call("startRollout", {"organisation": "example", "documents": documents, "reason": "A new role", "soak_minutes": 0})["id"]
    until("the rollout has ended", lambda: call("listRollouts")[0]["state"] != "running")
    call("showRollout", id=rollout)
    call("operateRollout", id=rollout, action="repeat")
    lockdown = call("startLockdown", {"organisation": "example", "label": "offices", "reason": "A drill", "minutes": 60})["id"]
    call("listLockdowns")
    call("endLockdown", {}, id=lockdown)
    call("searchMeshes", text="Vera")
    today = datetime.now(timezone.utc).date().isoformat()
    for file_format in ["csv", "json", "xlsx"]:
        for read in ["exportEvents", "showReport"]:
            call(read, **{"from": today, "until": today, "format": file_format})
