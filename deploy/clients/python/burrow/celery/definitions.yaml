# The queues of a Celery application, for `burrow apply`. Replace `shop` with your account.
# With the option `prefix`, put it before the name of each queue, also in the dead-letter rule.
burrow_definitions: 1
queues:
  # Repeat this entry for each task queue.
  - queue: shop/celery
    settings: {priorities: 10, max_body: 16MiB, dead_letter: {queue: celery.dead, max_claims: 10}}
  - queue: shop/celery.dead
    settings: {priorities: 10, max_body: 16MiB, default_ttl: 0}
  - queue: shop/celery.chords
    settings: {max_body: 16MiB, labels: {workers: none}}
  # Without a limit, drop_oldest drops nothing. It tells `burrow doctor` that these messages are meant to expire.
  - queue: shop/celery.results
    settings: {max_body: 16MiB, labels: {workers: none}, overflow: drop_oldest}
  - queue: shop/celery.revoked
    settings: {max_body: 16MiB, labels: {workers: none}, overflow: drop_oldest}
  - queue: shop/celery.control
    settings: {max_body: 16MiB, labels: {workers: none}, overflow: drop_oldest}
  - queue: shop/celery.replies
    settings: {max_body: 16MiB, labels: {workers: none}, overflow: drop_oldest}
  # Repeat this entry as celery.broadcast.EXCHANGE for each fanout exchange of your own.
  - queue: shop/celery.events
    settings: {max_body: 16MiB, labels: {workers: none}, overflow: drop_oldest}
