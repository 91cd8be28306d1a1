databaseChangeLog:
  - changeSet:
      id: create-loan
      author: library
      changes:
        - createTable:
            tableName: loan
            columns:
              - column: {name: reader, type: varchar(64), constraints: {nullable: false}}
              - column: {name: title, type: varchar(64), constraints: {nullable: false}}
