# Backups, restores and rescues in simulated runs, and their checks.
holdfast_layer(sim_backups
  HEADERS backup.h directory_audit.h rescuer.h
  SOURCES backup.cc directory_audit.cc rescuer.cc
  DEPS service sim storage properties)
