# One day of the history, with a lorry, a visitor and a repair. `number` makes each day a little different.
do:
  - set:
      text: null
      wait: ${ .number * 7 % 11 }
      serial: ${ "HO-\(4100 + .number * 13)" }
      lorry:
        plate: ${ "\([ "HVL-G", "J-GL", "P-TR" ][.number % 3]) \(100 + .number * 17)" }
        driver: ${ [ "Emil Roth", "Uwe Neumann", "Bea Kranz", "Rolf Rau" ][.number % 4] }
        phone: ${ "+491550000\(100 + .number)" }
        order: ${ "PO-\(1000 + .number)" }
        supplier: ${ [ "Jena Glass", "Nordic Coatings", "Baltic Freight" ][.number % 3] }
        kg: ${ 24000 - .number * 37 % 13 * 45 }
  - clock: ${ .midnight + 7 * 3600 + .wait * 600 }
  - play: lorry-book
  - play: lorry-arrive
  - clock: ${ $now + 120 + .wait * 30 }
  - play: lorry-sign
  - play: lorry-weigh
  - clock: ${ $now + 900 + .wait * 150 }
  - play: lorry-unload
  - play: lorry-leave
