# A plan is no flow, so its records have no case. They are those of the emergency and its roll call, and the commands of no flow.
do:
  - request: { at: plant, path: '${ "/audit?group=site:plant&names=true&limit=1000&from=\(.began | todate)" }' }
    save: records
  - set:
      records:
        data: >-
          ${ .all_clear as $question
             | [ .records.data[] | select((.action | test("^(emergency|muster)\\.")) or (.data.command? and .data.instance == null)
                                          or (.action == "work-item.voted" and .subject == $question)) ] }
  - set: { steps: '${ .records.data | length }' }
  - play: strip
