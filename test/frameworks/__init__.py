"""Celery and Django on real nodes."""
