"""A backend for `django.tasks`, and the application that provides `manage.py burrow_worker`."""
from .backend import Backend

__all__ = ['Backend']
