"""The paths in an app's properties are compared with what its sandbox allows."""

import pytest

from roles.app.artifact import read_artifact
from roles.app.sandbox_paths import forbidden_paths
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.jars import write_app

LOG, URL = "logging.file.name", "spring.datasource.url"
KEY_STORE = "spring.ssl.bundle.jks.bank.keystore.location"


@pytest.fixture
def found(tmp_path):
    jar = write_app(tmp_path / "app.jar")

    def with_properties(properties, secrets=None, **data):
        site = cluster(app_name="shop", app_jar=str(jar), spring_properties=properties, **data)
        return forbidden_paths(read_artifact(jar), site.settings, secrets or {})

    return with_properties


@pytest.mark.parametrize(
    ("name", "value", "folder", "is_certain"),
    [
        (LOG, "/var/log/webshop/app.log", "/var/log/webshop", True),
        (LOG, "${LOG_DIR:/srv/logs}/app.log", "/srv/logs", True),
        (URL, "jdbc:h2:file:/srv/db/shop;PASSWORD=hunter2", "/srv/db", True),
        (URL, "jdbc:sqlite:/home/ubuntu/db/shop.db", "/home/ubuntu/db", True),
        ("spring.servlet.multipart.location", "/srv/parts/", "/srv/parts", True),
        (URL, "jdbc:h2:~/db/shop", "/opt/shop/db", True),
        ("shop.storage.location", "${user.home}/uploads", "/opt/shop/uploads", False),
        ("file.upload-dir", "/var/www/uploads", "/var/www/uploads", False),
    ],
)
def test_advised_folder_allows_the_path(found, name, value, folder, is_certain):
    [path] = found({name: value})
    assert path.is_certain is is_certain and "hunter2" not in path.sentence
    assert f"Add {folder} to app_folders" in path.sentence
    assert found({name: value}, app_folders=[folder]) == []
    assert found({name: value}, app_user="ubuntu") == []


@pytest.mark.parametrize(
    ("name", "value", "phrase"),
    [
        (KEY_STORE, "file:/home/ubuntu/bank.p12", "hides home folders from the app. Add the file"),
        (URL, "jdbc:h2:${java.io.tmpdir}/shop", "are deleted. Set a path in /var/lib/shop"),
        (LOG, "/var/log/shop.log", "let the app write. Set a path in"),
    ],
)
def test_path_that_no_folder_can_allow_has_another_remedy(found, name, value, phrase):
    [path] = found({name: value})
    assert path.is_certain and phrase in path.sentence


def test_usual_paths_and_urls_are_not_reported(found):
    properties = {
        LOG: "${base}/logs/app.log",
        "base": "${user.dir}/shop",
        "logging.file.path": "/srv/ignored-because-of-the-name",
        URL: "jdbc:h2:file:./data/shop",
        KEY_STORE: "/etc/ssl/bank.p12",
        "spring.servlet.multipart.location": "/tmp/parts",
        "server.tomcat.basedir": "${catalina.base}/work",
        "server.tomcat.accesslog.directory": "/srv/disabled",
        "shop.success-url": "/home/index",
        "shop.upload-path": "/uploads",
        "shop.cache-dir": "${CACHE_DIRECTORY}/pictures",
    }
    assert found(properties) == []


def test_files_of_the_jvm_are_compared_too(found):
    options = "-Xlog:gc*:file=/srv/gc/gc.log:time -XX:HeapDumpPath=/srv/dumps"
    log, dump = found({}, app_java_opts=options)
    assert log.is_certain and "Add /srv/gc to" in log.sentence
    assert not dump.is_certain and "Add /srv/dumps to" in dump.sentence


def test_path_in_a_secret_is_not_shown(found):
    [path] = found({}, {"SPRING_DATASOURCE_URL": "jdbc:h2:/srv/hunter2/shop"})
    assert "hunter2" not in path.sentence
