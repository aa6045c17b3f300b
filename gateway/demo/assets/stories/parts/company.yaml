do: []
