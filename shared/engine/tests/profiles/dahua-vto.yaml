source: >-
  elad-bar/DahuaVTO2MQTT 2c57c62 (its list of events, DahuaVTO.py), baudneo/dahuavto2mqtt 093e25f1 (MQTTClient.py)
subscribes: ['DahuaVTO/Command/Open', 'DahuaVTO/Command/#']
messages:
  - topic: 'DahuaVTO/MagneticLock/Status'
    payload: '{"door":1,"isLocked":true}'
    means: ['lock=locked']
  - topic: 'DahuaVTO/MagneticLock/Status'
    payload: '{"door":1,"isLocked":false}'
    means: ['lock=unlocked']
  - topic: 'DahuaVTO/Invite/Event'
    payload: '{"Action":"Pulse","Data":{"CallID":"1","UTC":1797526000},"deviceType":"VTO2000A"}'
    means: ['called {"station":"VTO2000A"} @1797526000000']
  - topic: 'DahuaVTO/Invite/Event'
    payload: '{"Action":"Start","Data":{"CallID":"2","UTC":1797526000},"deviceType":"VTO2000A"}'
    means: ['called {"station":"VTO2000A"} @1797526000000']
  - topic: 'DahuaVTO/AccessControl/Event'
    payload: '{"Action":"Pulse","Data":{"CardNo":"0A1B2C3D","UserID":"","Name":"OpenDoor","Status":1,"Method":1,"UTC":1797526000}}'
    means: ['admitted {"card":"0A1B2C3D","holder":"0A1B2C3D","user":""} @1797526000000']
  - topic: 'DahuaVTO/AccessControl/Event'
    payload: '{"Action":"Pulse","Data":{"CardNo":"","UserID":"101","Name":"OpenDoor","Status":1,"Method":4,"UTC":1797526000}}'
    means: ['unlocked {"by":"remote","user":"101"} @1797526000000']
  - topic: 'DahuaVTO/AccessControl/Event'
    payload: '{"Action":"Pulse","Data":{"CardNo":"0A1B2C3D","UserID":"","Name":"OpenDoor","Status":0,"Method":1,"UTC":1797526000}}'
    means: ['refused {"card":"0A1B2C3D","holder":"0A1B2C3D","user":""} @1797526000000']
  - topic: 'DahuaVTO/AccessControl/Event'
    payload: '{"Action":"Pulse","Data":{"CardNo":"","UserID":"7","Name":"OpenDoor","Status":1,"Method":6,"UTC":946684900}}'
    no_clock: true
    means: ['admitted {"card":"","holder":"7","user":"7"} @946684900000']
commands:
  open: 'DahuaVTO/Command/Open'
