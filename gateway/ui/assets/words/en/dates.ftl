date-today = Today
date-tomorrow = Tomorrow
date-yesterday = Yesterday
date-plain = { $first ->
    [month] { $month } { $day }, { $year }
   *[day] { $day } { $month } { $year }
  }
date-weekday = { $first ->
    [month] { $weekday }, { $month } { $day }
   *[day] { $weekday } { $day } { $month }
  }
date-weekday-year = { $first ->
    [month] { $weekday }, { $month } { $day }, { $year }
   *[day] { $weekday } { $day } { $month } { $year }
  }
date-daily = each day { $from } – { $until }

weekday-1 = Mon
weekday-2 = Tue
weekday-3 = Wed
weekday-4 = Thu
weekday-5 = Fri
weekday-6 = Sat
weekday-7 = Sun

month-1 = Jan
month-2 = Feb
month-3 = Mar
month-4 = Apr
month-5 = May
month-6 = Jun
month-7 = Jul
month-8 = Aug
month-9 = Sep
month-10 = Oct
month-11 = Nov
month-12 = Dec
