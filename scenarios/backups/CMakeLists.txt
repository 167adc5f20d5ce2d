# Backups, restores and rescues in simulated runs, and their checks.
holdfast_layer(sim_backups
  HEADERS backup.h damaged_disk.h directory_audit.h rescuer.h
  SOURCES backup.cc damaged_disk.cc directory_audit.cc rescuer.cc
  DEPS server sim storage properties)
