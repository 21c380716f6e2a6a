"""DuckDB in the history benchmark: PARQUET convert CSV | PARQUET means CSV | PARQUET since CSV TIME."""

import resource
import sys

import duckdb

parquet, job, csv, *rest = sys.argv[1:]
if job == "convert":
    rows = duckdb.read_csv(csv).project('"time (UTC)" AS time, key, sender, "celsius (°C)" AS celsius')
    # A row without a value reports a status.
    rows.filter("celsius IS NOT NULL").write_parquet(parquet, compression="zstd")
elif job == "means":
    columns = "date_trunc('hour', time) AS hour, key, sender, count(*), avg(celsius)"
    duckdb.read_parquet(parquet).aggregate(columns).order("hour, key").write_csv(csv)
else:
    duckdb.read_parquet(parquet).filter(f"time >= TIMESTAMP '{rest[0]}'").write_csv(csv)

usage = resource.getrusage(resource.RUSAGE_SELF)
print("usage", 1000 * (usage.ru_utime + usage.ru_stime), usage.ru_maxrss)
