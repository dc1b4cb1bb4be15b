from django.apps import AppConfig


class BurrowConfig(AppConfig):  # type: ignore[misc]
    name = 'burrow.django'
    label = 'burrow'
