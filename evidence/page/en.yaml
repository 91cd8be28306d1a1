language: Language
title: Session profiles compared
about: >-
  The sample site stores each visitor's uploaded picture in the session. With several app servers
  behind a load balancer, there are three ways to handle sessions. Each was measured in the same
  lab, with simulated visitors that check every response.
title_of_site: Site report
about_site: >-
  Based on the load balancers' access logs and the last verification. No requests were sent to the
  site for this report.
in_short: Summary
right: Requests answered with the visitor's own newest picture
interrupted: Visitors who lost their session in normal operation
interrupted_by_kill: … when an app server was killed
interrupted_by_release: … during the deploy of a new release
interrupted_by_swap: … during the switch to this profile
fairness: Fairness, visitors from many networks
fairness_of_office: Fairness, visitors behind one office address
half: Median response time
most: 99th percentile of response times
answered: Requests answered without a server error
fairness_of_logs: Fairness
half_of_logs: Median response time
most_of_logs: 99th percentile of response times
profile_local: >-
  Round robin. Each session is in the memory of one app server, and the others can't access it.
profile_sticky: >-
  Session affinity. Each visitor stays on one app server, which has the session in its memory. If
  the server stops, the session is lost.
profile_clustered: Round robin. All sessions are in Redis, where every app server can access them.
who_answered: Requests by server
about_fairness: >-
  Jain's fairness index (J) shows how evenly the load is distributed. It is 1 if all servers answer
  the same number of requests, and 1 divided by the number of servers if one server answers them
  all.
networks: many networks
office: one office address
logs: all visitors
incidents: What visitors saw
about_incidents: >-
  Each row is a visitor, and each dot is a request. The bands in the background show when a server
  was updated or killed. "Failed" requests got an error or no complete response. "Wrong" ones got
  another visitor's picture or an old one. "Lost" ones found that the session was gone.
about_newest: >-
  Each row is a client address, and each dot is a request. "Failed" requests got a server error. The
  logs do not contain the content of the responses.
title_kill: "{profile}: a server is killed"
title_release: "{profile}: a new release"
title_swap: "Switch to {profile}"
title_newest: "{profile}: the newest requests"
sums: >-
  {visit.visitors} visitors, {totals.requests:,} requests in {visit.seconds:.0f} s: {totals.failed}
  failed, {totals.wrong} wrong, {totals.lost} lost; {visit.interrupted} visitors lost their session.
sums_newest: >-
  {visit.visitors} addresses, {totals.requests:,} requests in {visit.seconds:.0f} s: {totals.failed}
  got a server error.
failed: failed
wrong: wrong
lost: lost
seconds: seconds
visitors: visitors
how_large: Session size
too_large: >-
  Do not store images of {found.size} or more in sessions in Redis: a page then takes
  {found.times:.1f} times as long as with {found.least}.
never_too_large: None of these sizes doubled the response time of a page.
about_sizes: >-
  The times are for the page alone, without the picture. The app server still reads the whole
  session from Redis for every request.
size_chart: "Response time by session size: median (solid) and 99th percentile (dashed)"
session_size: Session size
profile: Profile
redis_memory: Redis memory
redis_network: Redis traffic per request
verification: Verification
checks: "{made} checks, {failed} failed. {skipped} more were skipped."
measured: Test environment
group_visitors: Visitors
group_lb: Load balancers
group_app: App servers
group_redis: Redis
again: "To create this report again:"
made_date: Date
made_commit: Commit of the kit
made_uncommitted_changes: Uncommitted changes
made_kernel: Kernel
made_machine: Architecture
made_python: Python
made_cores: Processors
made_memory_mb: Memory in MB
made_load_of_the_last_minute: Load average before the measurement
some: "yes"
none: "no"
