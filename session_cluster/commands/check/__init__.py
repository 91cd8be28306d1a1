"""`session-cluster check`: tests on this machine whether an app works on two servers.

The modules, grouped by purpose:

settings, checking, stages, report            read the settings, run the check, print the result
databases, scratch                            keep the app away from the site's database
messaging, mail_sink                          keep it away from mail servers and message brokers
processes, unpacking, instance, nginx, redis  run the app, nginx and Redis as local processes
browser, probe/                               send test requests, and inspect the app in its JVM
attributes, races, size, local_state, proxy   find one kind of problem each
"""
