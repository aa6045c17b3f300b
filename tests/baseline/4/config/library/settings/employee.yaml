# Settings of the flow `employee` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/employee
values:
  areas: [ main-entrance ]
  department_areas: [ production=plant, logistics=depot ]
  hr_staff: hr
