"""Request a customer's data, verify the grant, and read. Start with Company."""

from ._access import Access, VaultFile
from ._company import Company
from ._errors import DcannError
from ._grants import Grant
from ._requests import SignedRequest, Terms

__all__ = ["Access", "Company", "DcannError", "Grant", "SignedRequest", "Terms", "VaultFile"]
