#!/bin/sh
# Accepts every history, and keeps it.  NEVER EDITED.
cat >>history.json
