"""init refuses a JDBC URL that no driver would take."""

import pytest

from roles.engine.errors import RefusedError
from session_cluster.commands.init.database import _valid_url


@pytest.mark.parametrize(
    "rest",
    [
        *("postgresql//db/shop", "postgresql//db:5432/shop", "postgresql:/db/shop", "//db/shop"),
        *("postgresql:db:5432/shop", "postgresql://db", "mysql:db/shop", "mariadb:://db/shop"),
        *("sqlserver://db/shop", "oracle://db/shop", "PostgreSQL://db/shop", "h2:", ""),
    ],
)
def test_malformed_url_is_refused(rest):
    with pytest.raises(RefusedError, match="no JDBC URL"):
        _valid_url(f"jdbc:{rest}")


@pytest.mark.parametrize(
    "rest",
    [
        *("postgresql:shop", "postgresql://a:1,[::1]:2/shop?sslcert=/a/b", "postgresql:///shop"),
        *("postgresql://${DATABASE}", "mysql:replication://a,b/shop", "mysql+srv://db/shop"),
        *("sqlserver://db;databaseName=shop", "oracle:thin:@//db:1521/shop", "h2:file:/srv/shop"),
        "aws-wrapper:postgresql://db/shop",
    ],
)
def test_unusual_url_is_accepted(rest):
    _valid_url(f"jdbc:{rest}")
