"""Finds the settings that Patroni would ignore, change or fail on, often only at a failover."""
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from typing import Any

from patroni.postgresql.config import ConfigHandler
from patroni.validator import Optional, Schema, schema

from db_settings import KEPT_IN_ETCD, Keys, as_text, flatten, is_same

# The other programs of the recipe count on these values.
FIXED_IN_YAML = {
    "scope": "db",
    "bootstrap.dcs.synchronous_mode": "quorum",
    "postgresql.custom_conf": "/etc/db/postgresql.conf",
    "postgresql.data_dir": "/data/postgres",
    "postgresql.listen": "*:5432",
    "postgresql.use_unix_socket": True,
}
SET_BY_DB_PATRONI = ("name", "restapi", "postgresql.authentication", "postgresql.connect_address")

# Patroni or the recipe sets these parameters, so a file may only repeat the value. None allows no value.
FIXED_PARAMETERS = {
    "cluster_name": "db",
    "config_file": None,
    "data_directory": "/data/postgres",
    "hba_file": None,
    "hot_standby": "on",
    "ident_file": None,
    "listen_addresses": "*",
    "port": "5432",
    "primary_conninfo": None,
    "primary_slot_name": None,
    "recovery_min_apply_delay": None,
    "recovery_target": None,
    "recovery_target_lsn": None,
    "recovery_target_name": None,
    "recovery_target_time": None,
    "recovery_target_timeline": "latest",
    "recovery_target_xid": None,
    "synchronous_standby_names": "ANY 1 (*)",
    "unix_socket_directories": "/var/run/postgresql",
}

# Patroni reads these keys, but its schema lacks them.
UNLISTED_POSTGRESQL_KEYS = """basebackup before_stop callbacks create_replica_methods custom_conf database
    krbsrvname pgpass pre_promote recovery_conf remove_data_directory_on_diverged_timelines
    remove_data_directory_on_rewind_failure use_unix_socket use_unix_socket_repl""".split()
UNLISTED_KEYS: dict[Keys, list[str]] = {
    (): ["etcd3"],
    ("log",): ["deduplicate_heartbeat_logs"],
    ("bootstrap",): ["post_bootstrap", "post_init"],
    ("bootstrap", "dcs"): ["check_timeline", "failsafe_mode", "ignore_slots", "max_timelines_history", "slots"],
    ("bootstrap", "dcs", "postgresql"): UNLISTED_POSTGRESQL_KEYS,
    ("postgresql",): UNLISTED_POSTGRESQL_KEYS,
}
# Any key may follow these.
OPEN_SECTIONS = ("bin_name", "ctl", "parameters", "tags")


def find_mistakes(config: dict[str, Any], conf: dict[str, str]) -> list[str]:
    """`config` is patroni.yaml, and `conf` has the parameters of postgresql.conf."""
    # The other rules count on the types of the values.
    if mistakes := [*fixed_keys(config), *invalid_keys(config, schema.validator, ())]:
        return [f"patroni.yaml: {mistake}" for mistake in mistakes]
    in_yaml = [*invalid_times(config["bootstrap"]["dcs"]), *overridden_keys(config), *failing_commands(config)]
    return [*(f"patroni.yaml: {mistake}" for mistake in in_yaml), *ignored_parameters(config, conf)]


def parameters_by_place(config: dict[str, Any], conf: dict[str, str]) -> dict[str, dict[str, Any]]:
    """A later place takes precedence."""
    shared = config["bootstrap"]["dcs"].get("postgresql") or {}
    return {
        "postgresql.conf": conf,
        "patroni.yaml (bootstrap.dcs)": shared.get("parameters") or {},
        "patroni.yaml (postgresql.parameters)": config["postgresql"].get("parameters") or {},
    }


def fixed_keys(config: dict[str, Any]) -> Iterator[str]:
    values = {".".join(keys): value for keys, value in flatten(config).items()}
    for name, fixed in FIXED_IN_YAML.items():
        if values.get(name) != fixed:
            yield f"{name} must be {as_text(fixed)}, because the recipe's programs count on that."
    for name in SET_BY_DB_PATRONI:
        if any(f"{given}.".startswith(f"{name}.") for given in values):
            yield f"{name} has no effect, because programs/db-patroni sets it."


def invalid_keys(section: dict[str, Any], rules: dict[Any, Any], parents: Keys) -> Iterator[str]:
    """Patroni's own validation accepts unknown keys, and needs the addresses of a running member."""
    known = {key.name if isinstance(key, Optional) else key: rule for key, rule in rules.items()}
    for key, value in section.items():
        name = ".".join((*parents, str(key)))
        if key in UNLISTED_KEYS.get(parents, []) or name in FIXED_IN_YAML or name in SET_BY_DB_PATRONI:
            continue
        if key not in known:
            yield f"Patroni has no setting {name}."
        elif not isinstance(known[key], dict):
            for result in Schema({key: known[key]}).validate({key: value}):
                if not result.status:
                    yield f"{name} is invalid: {result}."
        elif not isinstance(value, dict):
            yield f"{name} must be a mapping."
        elif key not in OPEN_SECTIONS:
            yield from invalid_keys(value, known[key], (*parents, key))


def invalid_times(dcs: dict[str, Any]) -> Iterator[str]:
    least_ttl = int(dcs.get("loop_wait", 10)) + 2 * int(dcs.get("retry_timeout", 10))
    if int(dcs.get("ttl", 30)) < least_ttl:
        yield f"bootstrap.dcs.ttl must be at least loop_wait + 2 * retry_timeout, which is {least_ttl}."


def overridden_keys(config: dict[str, Any]) -> Iterator[str]:
    for key, value in (config["bootstrap"]["dcs"].get("postgresql") or {}).items():
        if key != "parameters" and config["postgresql"].get(key, value) != value:
            yield f"bootstrap.dcs.postgresql.{key} has no effect, because postgresql.{key} takes precedence."


def failing_commands(config: dict[str, Any]) -> Iterator[str]:
    postgresql = config["postgresql"]
    commands = {f"postgresql.{key}": postgresql.get(key) for key in ("pre_promote", "before_stop")}
    for section in ("bin_name", "callbacks"):
        commands |= {f"postgresql.{section}.{key}": line for key, line in (postgresql.get(section) or {}).items()}
    commands |= {f"bootstrap.{key}": config["bootstrap"].get(key) for key in ("post_bootstrap", "post_init")}
    for name, command in commands.items():
        if command and not shutil.which(program := shlex.split(command)[0]):
            yield f"{name} runs {program}, which the image lacks."

    # pg_basebackup checks its options before it connects.
    options = command_options(postgresql.get("basebackup", []))
    command = ["pg_basebackup", "--pgdata=/nonexistent", "--host=/nonexistent", *options]
    output = subprocess.run(command, capture_output=True, text=True).stderr
    if "connection to server" not in output:
        yield f"postgresql.basebackup is invalid: {output.partition('\n')[0]}"


def command_options(options: list[Any] | dict[str, Any]) -> list[str]:
    """The arguments for Patroni's `initdb` or `basebackup`."""
    arguments = []
    for option in [options] if isinstance(options, dict) else options:
        if isinstance(option, dict):
            arguments += [f"--{name}={value}" for name, value in option.items()]
        else:
            arguments.append(f"--{option}")
    return arguments


def ignored_parameters(config: dict[str, Any], conf: dict[str, str]) -> Iterator[str]:
    earlier: dict[str, tuple[str, Any]] = {}
    for place, parameters in parameters_by_place(config, conf).items():
        for name, value in parameters.items():
            setting = f"{place}: {name} = {as_text(value)}"
            if name in FIXED_PARAMETERS:
                if not is_same(value, FIXED_PARAMETERS[name]):
                    yield f"{setting} is not possible, because Patroni and the recipe manage this parameter."
            elif name in KEPT_IN_ETCD and place.endswith("(postgresql.parameters)"):
                yield f"{setting} has no effect there. Move it to postgresql.conf."
            elif name in KEPT_IN_ETCD and not ConfigHandler.CMDLINE_OPTIONS[name][1](value):
                yield f"{setting} is not among the values that Patroni accepts{lower_limit(name)}."
            elif name in earlier and not is_same(earlier[name][1], value):
                yield f"{setting} contradicts {as_text(earlier[name][1])} in {earlier[name][0]}. Remove one of them."
            earlier[name] = (place, value)


def lower_limit(name: str) -> str:
    least = getattr(ConfigHandler.CMDLINE_OPTIONS[name][1], "min", None)
    return "" if least is None else f", which begin at {least}"
