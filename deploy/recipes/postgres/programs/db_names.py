"""The names that db-dump-all and db-load share."""
import re

ROLES_FILE = "roles.sql"
# A tar archive that is cut off between two members looks whole.
END_OF_ARCHIVE = "the end"

# The databases that a load fills. db-maintain and db-check-data have the same pattern.
LOADING = re.compile(r"app_loading[0-9]*")


def loading_name(number: int) -> str:
    return f"app_loading{number or ''}"


def replaced_name(database: str) -> str:
    """PostgreSQL would cut a name of more than 63 bytes, which could make it the database's own."""
    return database.encode()[:54].decode(errors="ignore") + "_replaced"
