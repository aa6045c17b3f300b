//! Every endpoint, with what it must do for somebody whose roles are limited to `hq`. A new endpoint needs a line here.
//!
//! A request is a path below `/api/v1`, and after a space its body. Words in capitals, such as `INSTANCE`, stand for the ids of
//! things of the plant.

/// Reads a thing of the plant: refused, while it works without the limit.
pub const HIDDEN: &[(&str, &str)] = &[
    ("ListPeopleOfDoor", "/access/doors/plant/gate/people"),
    ("ListPassages", "/access/passages?door=plant/gate"),
    ("ListPassages", "/access/passages?site=plant"),
    ("ShowArea", "/areas/vault"),
    ("ShowPool", "/pools/docks"),
    ("CheckPoolPeriod", "/pools/docks/availability?from=2099-01-05T08:00&until=2099-01-05T09:00"),
    ("ShowPresentedCard", "/card-readers/plant/reader/card"),
    ("ShowDoorControl", "/door-control/plant/gate"),
    ("ShowDoorModes", "/door-modes/plant"),
    ("PreviewEmergencyPlan", r#"/sites/plant/emergency-plans/preview {"name": "gas"}"#),
    ("ShowRollCall", "/muster/plant"),
    ("ListNotReached", "/muster/plant/not-reached"),
    ("ListRollCallReports", "/muster/plant/reports"),
    ("ShowActivityReport", "/audit/report?site=plant"),
    ("ShowVisit", "/visits/INSTANCE"),
    ("ListOpenAlarms", "/sites/plant/alarms"),
    ("ShowAlarm", "/sites/plant/alarms/ALARM"),
    ("CheckDevice", "/devices/plant/gate/check"),
    ("ShowDevice", "/devices/plant/gate"),
    ("ShowDeviceCurves", "/devices/plant/gate/curves"),
    ("ShowMonitor", "/monitors/plant/cold"),
    ("ShowMonitorCurves", "/monitors/plant/cold/curves"),
    ("ExportMonitorReadings", "/monitors/plant/cold/export"),
    ("ShowResource", "/resources/monitor/plant%2Fcold"),
    ("ListDeviceEvents", "/devices/plant/gate/events"),
    ("ListDeviceCommands", "/devices/plant/gate/commands"),
    ("ListFloors", "/sites/plant/floors"),
    ("ShowBuilding", "/sites/plant"),
    ("WatchDevices", "/devices/watch?device=plant/gate"),
    ("ShowEntry", "/entries/ENTRY"),
    ("ShowEntryFigures", "/registers/keys/figures?site=plant"),
    ("ShowInstance", "/instances/INSTANCE"),
    ("ShowInstance", "/instances/ENDED"),
    ("DrawInstance", "/instances/INSTANCE/diagram"),
    ("ShowInstanceTimeline", "/instances/INSTANCE/timeline"),
    ("ShowMilestones", "/instances/INSTANCE/milestones"),
    ("ShowTrace", "/instances/INSTANCE/trace"),
    ("ShowTrace", "/instances/ENDED/trace"),
    ("FollowTrace", "/instances/INSTANCE/trace/stream"),
    ("ShowFlowSettings", "/flows/spalla/alarm/settings?site=plant"),
    ("ShowWorkItem", "/work-items/ITEM"),
    ("ExplainPermission", "/permissions?person=olga&verb=open&site=plant"),
    ("SearchAudit", "/audit"),
    ("SearchAudit", "/audit?group=site:plant"),
    ("ExportAudit", "/audit/export"),
    ("ExportAudit", "/audit/export?group=site:plant"),
    ("CheckAudit", "/audit/check?group=site:plant"),
    ("VerifyAudit", "/audit/verify?site=plant"),
    ("ShowResource", "/resources/device/plant%2Fgate"),
    ("ShowResource", "/resources/site/plant"),
    ("ShowResourceRights", "/resources/site/plant/rights"),
    ("ShowResource", "/resources/area/vault"),
    ("ShowResource", "/resources/access-rule/vault-staff"),
    ("ShowResource", "/resources/person/anna"),
    ("ListPendingResources", "/pending-changes/CHANGE/resources"),
];

/// Has data of the plant, but not with the limit.
pub const FILTERED: &[(&str, &str)] = &[
    ("ListDoorsOfPerson", "/access/people/anna/doors?all=true"),
    ("ListPassages", "/access/passages"),
    ("ListAreas", "/areas"),
    ("ListEmergencies", "/emergencies"),
    ("ShowArea", "/areas/gates"),
    ("ListPools", "/pools"),
    ("ShowPool", "/pools/lockers"),
    ("ListCardReaders", "/card-readers"),
    ("CheckCredential", r#"/credentials/check {"token": "CODE"}"#),
    ("ListAccessRules", "/access-rules"),
    ("SearchBuildings", "/search?text=gate"),
    ("SearchBuildings", "/search?text=vera"),
    ("Find", "/find?text=gate"),
    ("ShowKiosk", "/kiosk"),
    ("ListVisitBuildings", "/visits/buildings"),
    ("ExportVisits", "/visits/export"),
    ("ListVisits", "/visits"),
    ("ShowVisitFigures", "/visits/figures?by=company"),
    ("ListDevices", "/devices?states=true"),
    ("ListDevices", "/devices?group=site:plant"),
    ("ListDeviceProposals", "/devices/proposals"),
    ("ListEntries", "/registers/keys/entries?state=all"),
    ("ShowBoard", "/registers/keys/board"),
    ("ShowEntryFigures", "/registers/keys/figures?by=name"),
    ("ExportEntries", "/registers/keys/export"),
    ("ListMonitors", "/monitors"),
    ("ListSeries", "/series"),
    ("ListInstances", "/instances?status=running"),
    ("ListInstances", "/instances?status=finished"),
    ("ListInstances", "/instances?status=all&site=plant"),
    ("ListWorkItems", "/work-items"),
    ("ListWorkItems", "/work-items?group=site:plant"),
    ("ShowMeshStatus", "/mesh/status"),
    ("WhoAmI", "/whoami"),
    ("ListAuditNames", "/audit/names"),
    ("ListResources", "/resources"),
    ("ListPendingChanges", "/pending-changes"),
];

/// The same for streams.
pub const STREAMS: &[(&str, &str)] = &[("StreamChanges", "/changes"), ("WatchDevices", "/devices/watch")];

/// Touches a thing of the plant: refused. In this order, none of them is refused without the limit.
pub const REFUSED: &[(&str, &str)] = &[
    ("ForgiveInArea", r#"/areas/vault/forgive {"all": true}"#),
    ("ReadCredentialToken", "/credentials/PASS/token"),
    ("ReadVisitPass", "/visits/INSTANCE/pass"),
    ("AddBlock", r#"/blocks {"visit": "INSTANCE", "reason": "test"}"#),
    ("LiftBlock", "/blocks/BLOCK"),
    ("HandleAlarm", r#"/sites/plant/alarms/ALARM/handling {"action": "take"}"#),
    ("HoldDoor", r#"/door-control/plant/gate/hold {"minutes": 1, "reason": "test"}"#),
    ("EndDoorHold", "/door-control/plant/gate/hold"),
    ("StartEmergency", r#"/sites/plant/emergencies {"plan": "lockdown", "reason": "test"}"#),
    ("EndEmergency", r#"/sites/plant/emergencies/lockdown/end {"reason": "test"}"#),
    ("MarkInRollCall", r#"/muster/plant/marks {"marks": [{"name": "Max", "state": "safe"}]}"#),
    ("SendSafeLinks", r#"/muster/plant/links {"subject": "Drill", "text": "Are you safe?"}"#),
    ("LabelRollCall", r#"/muster/plant/label {"is_drill": true}"#),
    ("FinishRollCall", r#"/muster/plant/finish {"started_at": "2026-01-01T00:00:00Z"}"#),
    ("CreateVisit", r#"/visits {"site": "plant", "visitor": {"name": "Max"}}"#),
    ("PreviewVisitList", "/visit-lists?site=plant {}"),
    ("CreateWorkItemLink", "/work-items/ITEM/link {}"),
    ("CompleteWorkItem", r#"/work-items/ITEM/complete {"choice": "maybe"}"#),
    ("ChangeVisit", "/visits/INSTANCE/change {}"),
    ("RemindVisitor", "/visits/INSTANCE/remind"),
    ("RemindHost", "/visits/INSTANCE/remind-host"),
    ("ResendVisitPass", "/visits/INSTANCE/send-pass"),
    ("CorrectVisit", "/visits/INSTANCE/correct {}"),
    ("CheckInVisitor", "/visits/INSTANCE/check-in {}"),
    ("UndoVisitorCheckIn", "/visits/INSTANCE/undo-check-in"),
    ("OpenVisitEarly", "/visits/INSTANCE/open-early"),
    ("CheckVisitorId", r#"/visits/INSTANCE/id-check {"valid": true}"#),
    ("ScanVisitorId", r#"/visits/INSTANCE/id-document {"scan": ""}"#),
    ("AcceptVisitorId", r#"/visits/INSTANCE/id-document/accept {"name": "Max", "number_end": "1234"}"#),
    ("PrintVisitorBadge", r#"/visits/INSTANCE/badge {"printer": "desk"}"#),
    ("SignForVisitor", r#"/visits/INSTANCE/signature {"name": "Max"}"#),
    ("CheckOutVisitor", "/visits/INSTANCE/check-out {}"),
    ("RecordVisitorLeft", "/visits/INSTANCE/left"),
    ("AddEntry", r#"/registers/keys/entries {"site": "plant", "values": {"name": "Cellar"}}"#),
    ("ImportEntries", r#"/registers/keys/import?site=plant [{"name": "Roof"}]"#),
    ("ChangeEntry", r#"/entries/ENTRY {"action": "correct", "values": {"name": "Xyzzy vault"}}"#),
    ("OperateInstance", "/instances/INSTANCE/suspend {}"),
    ("CancelVisit", "/visits/INSTANCE/cancel {}"),
    ("OperateInstance", "/instances/SECOND/cancel {}"),
    ("StartInstance", r#"/instances {"flow": "it/note", "input": {"site": "plant", "about": "test"}}"#),
    ("StartInstance", r#"/instances?site=plant {"flow": "spalla/lockdown", "input": {"site": "plant", "reason": "test"}}"#),
    ("ChangeFlowSettings", r#"/flows/spalla/alarm/settings {"site": "plant", "enabled": true}"#),
    ("ChangeFlowSettings", r#"/flows/it/shift/settings {"site": "hq", "values": {"area": "gates"}}"#),
    ("ApplyResources", "/apply { kind: settings, flow: it/shift, site: hq, values: { area: main-entrance } }"),
    ("StartInstance", r#"/instances {"flow": "it/shift", "input": [{"source": "/sites/plant/devices/gate"}]}"#),
    ("SetDeviceSecret", r#"/devices/plant/gate/secret {"install": true}"#),
    ("RecordDoorTest", r#"/devices/plant/gate/check {"egress": "mechanical"}"#),
    ("AddDevice", r#"/devices {"id": "plant/spare", "profile": "turnstile"}"#),
    ("AddDevice", r#"/devices {"id": "hq/spare", "profile": "qr-reader", "opens": "plant/gate"}"#),
    ("ChangeDeviceLogin", "/devices/plant/reader/rotate"),
    ("AdmitDevice", "/devices/proposals/plant/lock/admit {}"),
    ("ChangeBuilding", r#"/sites/plant {"title": "Works"}"#),
    ("ApplyResources", "/apply { kind: device, id: plant/other, profile: turnstile }"),
    ("DeleteResource", "/resources/monitor/plant%2Fcold"),
    ("DeleteResource", "/resources/device/plant%2Fspare"),
    ("DeployLibraryItem", "/library/spalla%2Falarm/deploy {}"),
    ("KeepLibraryItem", "/library/spalla%2Falarm/keep"),
    ("MakeChangeOver", "/emergency-plans/change-over {}"),
    ("ReloadListeners", "/listeners/reload"),
];

/// Needs its permission at the site in its path, or in all buildings.
pub const DECLARED: &str = "
    ShowAlarmPicture ShowCameraStill ShowRollCallReport ShowFloorPicture UploadFloorPicture TestPrinter SendTestMessage
    ConfirmAreaRule PreviewAccess ListBadges GiveBadge SetPin SetBadgeState ListRevocations ChangeGroupMembers RemoveWatchEntry TestFlow
    TakeOverPins AddSpareCard
    RecordScenario TestDeviceCommand SwitchFlow RemoveFlow ShowAccessSystem CompareAccessSystem ListSystemRecordsOfPerson
    DownloadBackup ChangeCertificates RotateSecrets InviteGateway RemoveMember TransferLeadership ShareCloudLogin TakeRestartTurn SkipEntry
    SetSiteAddress DemoteMember PreviewPromotion PromoteGateway
    CreateLoginCode SendLoginMail ExportPersonalData ErasePerson RemoveLogin EndSessions ListTokens CreateToken RemoveToken RenewToken
    PreviewErasure ShowPersonSources ChangePerson ShowSetup ShowChangeOver DeclineChangeOver ReadPeopleSheet ReadHolidayList ReadDoorSheet
    SavePeopleList ListAttributes ShowPersonPhoto SetPersonPhoto RemovePersonPhoto
    ShowHistory PruneHistory ConfirmArchive ChangeOrganisation SetLogo RemoveLogo TestPolicies
    SetWelcomePicture RemoveWelcomePicture
    FindLogin ListOperations PreviewGroupMembers ShowDoorHistory ExportDoorHistory MakeRecording
    ListConnections ShowConnection CheckConnection RunFeed ConfirmFeedDeletions ShowMail SetMailServer RemoveMailServer SendTestMail
    ListDocuments ShowSecret SetSecret ListBackups ShowSignOnClient
    ListServiceClients ShowServiceClient AddServiceClient ChangeServiceClientLogin ListWebhooks";

/// About what all buildings share, about the caller or their tablet, or without a login: may answer, but has no data of the plant.
pub const SHARED: &str = "
    ImportWatchList
    ListBlocks ListWatchEntries AddWatchEntry ListSchedules ListHolidayCalendars ListAccessGroups ListGroupMembers ListDepartments
    ListEmergencyPlans ListDuties ListRegisters ShowRegister ListPeople ListHeldRoles ListRoles ListFlows DrawFlow ShowFlowSource
    ListRollCalls CheckFlow ListLibrary ShowLibraryItem ListPolicies ShowPolicy ListConnectors
    ListDeviceTypes ShowDeviceAuthority ShowOverview ListProblems
    ShowOrganisation ShowBrand ShowLogo ListCertificates ShowMesh ShowStateDigest ShowGatewayStatus CheckHealth CheckReadiness ShowMetrics
    ShowWelcomePicture CheckDoorReadiness UploadAttachment ShowAttachment UploadLinkAttachment ShowLinkAttachment
    ShowOwnPin ChooseOwnPin ListSpareCards LendSpareCard TakeBackSpareCard
    ListRequestForms ListRequests SuggestKioskHosts AddVisitorPhoto ShowVisitorPhoto ReadIdDocument
    CheckInAtKiosk RegisterAtKiosk CheckOutAtKiosk ShowPass ShowGuestVisit SignAsGuest ShowWorkItemLink AnswerWorkItemLink ShowSafeLink AnswerSafeLink CallWebhook CheckWebhookAddress JoinMesh
    ShowLoginWays LogIn StartSignOn FinishSignOn StartPasskeyLogin LogInWithPasskey RequestMachineLogin TakeMachineSession
    ShowMachineLogin AnswerMachineLogin ListPasskeys StartPasskeyRegistration AddPasskey RemovePasskey ChangePassword
    ShowOwnChannels ChooseChannels TestOwnChannels StartPushSubscription AddPushDevice RemovePushDevice";

/// All that `approve` and `invite` allow, which nearly everybody has: one's own login, work, requests and guests.
pub const EVERYBODY: &str = "
    WhoAmI ChangePassword ListPasskeys StartPasskeyRegistration AddPasskey AnswerMachineLogin ListRoles StreamChanges ListRegisters
    ListWorkItems ListPendingChanges ListFlows ListRequestForms ListRequests
    ListEmergencies ListEmergencyPlans ShowOwnPin ChooseOwnPin
    UploadAttachment ShowOwnChannels ChooseChannels TestOwnChannels StartPushSubscription AddPushDevice RemovePushDevice
    CreateVisit PreviewVisitList ListVisits ListVisitBuildings Find";

/// Ends the streams.
pub const LOG_OUT: &str = "LogOut";

/// Pages with things of the plant, or with lists that could have them. Pages call the API as the person, so they need no complete list.
pub const PAGES: &str = "
    /buildings /doors /doors?site=plant /doors/plant/gate /doors/modes?site=plant /alarms /alarms?site=plant /muster /muster/plant /floors/plant
    /devices /devices/plant/gate /visits /visits/new /visits/INSTANCE /my-work /my-work/ITEM /requests /requests/INSTANCE /flows /flows/instances /flows/instances/INSTANCE
    /flows/instances/ENDED /access /audit/passages /access/doors/plant/gate /access/people/anna /people /people/anna /audit /settings /kiosk
    /doors/lockdown?site=plant /alarms/ALARM?site=plant /blocks /emergency";
