"""A backend for `django.tasks`, and the application that provides `manage.py burrow_worker`."""
import django

if django.VERSION < (6,):
    raise ImportError(f'burrow.django needs Django 6 or later, not {django.get_version()}; use Celery or burrow.Queue')

from .backend import Backend

__all__ = ['Backend']
