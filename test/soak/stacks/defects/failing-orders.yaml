# The server becomes ready, and fails every order, so that only the watch can find the defect.
services:
  web:
    environment:
      PGDATABASE: missing
