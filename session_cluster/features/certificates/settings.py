"""The settings of an ACME CA. nginx owns the other settings of TLS."""

from typing import Annotated

from pydantic import StringConstraints

from roles.engine.setting_types import setting
from roles.lb.tls_settings import TlsSettings

# The default of `acme_directory`.
LETS_ENCRYPT = "https://acme-v02.api.letsencrypt.org/directory"
AcmeDirectory = Annotated[str, StringConstraints(pattern=r"^(https://[A-Za-z0-9.:_/\[\]-]+)?$")]
Email = Annotated[str, StringConstraints(pattern=r"^([A-Za-z0-9._+-]+@[A-Za-z0-9.-]+)?$")]


class CertificateSettings(TlsSettings):
    """The site's TLS settings, and the CA that issues its certificate."""

    acme_directory: AcmeDirectory = setting(
        example="https://acme-staging-v02.api.letsencrypt.org/directory",
        accepts='the https:// URL of an ACME directory, or ""',
    )
    acme_email: Email = setting(example="admin@shop.example", accepts='an e-mail address, or ""')

    @property
    def acme_url(self) -> str:
        return self.acme_directory or LETS_ENCRYPT
