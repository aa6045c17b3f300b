do:
  - play: processes
