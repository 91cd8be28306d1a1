spring:
  application.name: image-studio
  messages.fallback-to-system-locale: false
  # These events would load the session with its pictures, even for a style sheet.
  mvc.publish-request-handled-events: false
  # The maximum sizes of a file and of a request. upload_limit_mb overrides both.
  servlet.multipart:
    max-file-size: 10MB
    max-request-size: 11MB

server:
  forward-headers-strategy: native
  # Read rejected uploads to the end: a browser that is disconnected shows no error page.
  tomcat.max-swallow-size: -1
  servlet.session:
    timeout: 30m
    # No session IDs in URLs, because logs and Referer headers would reveal them.
    tracking-modes: cookie
    cookie.same-site: lax

management:
  # The load balancers block both for visitors. The deploy uses the second to count sessions.
  endpoints.web.exposure.include: health, metrics
  endpoint.health:
    probes.enabled: true
    # A short Redis outage must not take all servers out of rotation at once.
    group.readiness.include: readinessState
