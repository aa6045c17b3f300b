# A shared login for new Shelly devices. Configure it on each new device, with a topic prefix below `root`. The gateway proposes every
# device that publishes there. `spalla device admit` creates a login for the device, which you then enter on the device. After all devices
# have been admitted, revoke this login or rotate its password.
kind: profile
name: shelly-enrolment
version: 1
title: Enrolment of Shelly devices
convention:
  bridge: true
  parameters:
    root: { title: First level of the topic prefixes of new devices, default: shellies }
  discover:
    # Every Gen2+ device publishes its full status when it connects.
    - topic: '{root}/+/events/rpc'
      when: .method == "NotifyFullStatus" or .method == "NotifyStatus"
      own_login: true
      propose: >-
        { name: $levels[-3], profile: "shelly-strike", title: (.src // ""),
          parameters: { prefix: ($levels[:-2] | join("/")) } }
  extra_topics:
    publishes: ['{root}/#']
    subscribes: ['{root}/#']
