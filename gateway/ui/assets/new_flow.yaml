document:
  dsl: '1.0.3'
  namespace: my-company
  name: my-flow
  version: '1.0.0'
do: []
