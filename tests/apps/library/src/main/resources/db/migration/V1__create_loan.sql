create table loan (reader varchar(64) not null, title varchar(64) not null);
