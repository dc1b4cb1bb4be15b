"""Enables the repairs for Horizon's Queues panel. deploy/manual/openstack.md has the installation steps."""
FEATURE = 'burrow_queues'
ADD_INSTALLED_APPS = ['openstack_dashboard.local.burrow_queues']
ADD_ANGULAR_MODULES = ['burrow.queues']
ADD_JS_FILES = ['burrow/queues.js']
