# Backups, restores and rescues in simulated runs, and their checks.
holdfast_layer(sim_backups
  HEADERS backup.h rescuer.h
  SOURCES backup.cc rescuer.cc
  DEPS service sim storage properties)
