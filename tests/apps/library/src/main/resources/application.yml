spring:
  application:
    name: library
  liquibase:
    enabled: false
  security:
    user:
      name: reader
      password: ${LIBRARY_PASSWORD:reader}
library:
  column: title
  broken-page: none
