"""Registers Burrow's URL schemes with kombu, which has no entry point for transports.

kombu loads this module as a serializer, in every process that imports `kombu.serialization`. That includes applications
with another broker, so the module imports neither Celery nor the client, and never raises.
"""
from __future__ import annotations

import contextlib
import importlib

SERIALIZER = (None, None, 'application/x-burrow-schemes', 'binary')  # without an encoder or decoder
TRANSPORTS = {'burrow': 'burrow.celery:HttpScheme', 'burrows': 'burrow.celery:HttpsScheme'}

with contextlib.suppress(Exception):  # kombu then reports that it does not know the scheme
    importlib.import_module('kombu.transport').TRANSPORT_ALIASES.update(TRANSPORTS)
