"""Reads and converts the state that previous kit versions have written on a host.

The layouts of that state are numbered, and called formats. This package has these modules:

first_version.py   version 0.1.0, which had no revisions
single_unit.py     formats 1 and 2: one unit, with a main JVM and possibly a draining JVM
into_slots.py      moves the running JVMs from that single unit into the blue and green units
perl_hold.py       format 3: the Perl service that delayed requests during a restart

Where an old format merely lacks a field or a file, no conversion is needed, because the code that
reads the state allows for the gap. More compatibility code is in these files outside this package:

roles/agent/slots/counts.py                        session reports of an older Java library
roles/agent/slots/released_reasons.py              the reasons of JVMs that send no code
roles/app/env_file.py                              doubled backslashes in old generated .env files
session_cluster/shared/cluster/validation.py       the old smoke_* settings for test requests
session_cluster/shared/startup/operator_files.py   imports of a renamed module in group_data files
"""
