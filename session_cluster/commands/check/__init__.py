"""`session-cluster check`: tests on this machine whether an app works on two servers.

command, settings, checking, stages, report   the check from its options to its output
databases, scratch                            keep the app away from the site's database
previous, history                             test the previous release with the new migrations
processes, unpacking, instance, nginx, redis  the site, as local processes
browser, probe/                               watch the app from outside and from inside
attributes, races, size, local_state, proxy   each finds one kind of problem
"""
