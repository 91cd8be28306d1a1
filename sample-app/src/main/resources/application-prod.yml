# Sessions in Redis. The user and password also come from the environment
# (SPRING_DATA_REDIS_USERNAME, SPRING_DATA_REDIS_PASSWORD). The kit supplies Redis's timeouts.
spring:
  data.redis:
    host: ${SPRING_DATA_REDIS_HOST:localhost}
    port: ${SPRING_DATA_REDIS_PORT:6379}
  session:
    timeout: 30m
    # Spring Boot 3.x uses the first name, 4.x the second.
    redis.namespace: spring:session
    data.redis.namespace: spring:session
    # If saving a session fails, the error page must not try again, as the visitor would wait for
    # Redis a third time.
    servlet.filter-dispatcher-types: request, async
