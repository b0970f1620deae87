# The server of the notes stores its version as a note, and ends.
services:
  web:
    command:
      [sh, -c, "echo ${VERSION} | tee /drafts/notes/${VERSION} /data/notes/${VERSION}; false"]
