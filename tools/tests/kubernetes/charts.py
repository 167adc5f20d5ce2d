"""Today's chart, and that of release 0.4.0."""

import pathlib
import subprocess

_ROOT = pathlib.Path(__file__).resolve().parents[3]
_PATH = "tools/package/chart"
_RELEASE = "adbd122a"
CHART = _ROOT / _PATH


def released_chart(folder: pathlib.Path) -> pathlib.Path | None:
    """Unpacks the chart of 0.4.0 below `folder`.  Returns None if git lacks that commit."""
    archive = subprocess.run(["git", "-c", f"safe.directory={_ROOT}", "archive", _RELEASE, _PATH,
                              "docs/monitoring/alerts.yml"], cwd=_ROOT, capture_output=True)
    if archive.returncode != 0:
        return None
    subprocess.run(["tar", "-x"], cwd=folder, input=archive.stdout, check=True)
    return folder / _PATH
