do:
  - request: { at: '${ .site }', path: '${ "/audit?group=site:\(.site)&names=true&limit=300&" + if .case then "case=" + .case else "from=" + (.began | todate) end }' }
    save: records
