kind: register
name: lorry
title: Lorries
key: plate
form: [ plate, slot, order, driver, phone ]
target: { after: Expected, within: PT90M }
fields:
  - { name: plate, type: plate, title: Number plate, required: true }
  - { name: supplier, title: Supplier }
  - { name: order, title: Purchase order, required: true }
  - { name: slot, type: period, title: Slot }
  - { name: dock, title: Dock }
  - { name: driver, title: Driver, personal: true }
  - { name: phone, type: phone, title: Mobile phone of the driver, personal: true }
  - { name: signed, type: signature, title: Signature of the driver, required: true, personal: true }
  - { name: seal, type: photo, title: Photo of the seal, required: true }
  - { name: findings, title: Not OK }
  - { name: ordered, type: number, unit: kg, title: Ordered }
  - { name: gross, type: number, unit: kg, title: Weight in }
  - { name: tare, type: number, unit: kg, title: Weight out }
  - { name: net, type: number, unit: kg, title: Net weight, formula: .gross - .tare }
  - { name: deviation, type: number, unit: '%', title: Deviation, formula: ((.net - .ordered) * 1000 / .ordered | round) / 10 }
  - { name: receipt, title: Goods receipt }
