"""The internal layer under `burrow.celery` and `burrow.django`. It imports neither framework."""
