-- The primary runs this after each deployment of the database and around a restore, so it must be
-- repeatable. Add further roles and extensions at the end, but no tables or schemas.
\set ON_ERROR_STOP on
\set password `cat /run/secrets/db_password`
set log_statement = none;
set log_min_error_statement = panic;

select 'create role app login' where to_regrole('app') is null \gexec
alter role app password :'password';
select 'create database app owner app' where not exists (select from pg_database where datname = 'app') \gexec

-- db-load names the database that it fills.
\connect :database
