date-today = Heute
date-tomorrow = Morgen
date-yesterday = Gestern
date-plain = { $day }. { $month } { $year }
date-weekday = { $weekday }., { $day }. { $month }
date-weekday-year = { $weekday }., { $day }. { $month } { $year }
date-daily = täglich { $from } – { $until }

weekday-1 = Mo
weekday-2 = Di
weekday-3 = Mi
weekday-4 = Do
weekday-5 = Fr
weekday-6 = Sa
weekday-7 = So

month-1 = Jan.
month-2 = Feb.
month-3 = März
month-4 = Apr.
month-5 = Mai
month-6 = Juni
month-7 = Juli
month-8 = Aug.
month-9 = Sept.
month-10 = Okt.
month-11 = Nov.
month-12 = Dez.
