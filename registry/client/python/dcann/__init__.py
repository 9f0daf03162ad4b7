"""Request a customer's data, verify the grant, and read. Start with Company."""

from ._access import Access, VaultFile
from ._changes import Changes
from ._company import Company
from ._errors import DcannError, Reason
from ._grants import Grant
from ._requests import SignedRequest, Terms
from ._status import Status

__all__ = ["Access", "Changes", "Company", "DcannError", "Grant", "Reason", "SignedRequest", "Status", "Terms", "VaultFile"]
