"""The bodies of the Python benchmarks. Standard library only, because other environments import it too."""
import json
import random

WORDS = 'blue large steel oak folding chair kettle lamp table shelf with for set of two'.split()


def json_body(size: int, seed: int = 0) -> str:
    """A JSON order with random values, of exactly `size` bytes. It needs at least 60."""
    generator = random.Random(seed)
    order = {'order': generator.randbytes(8).hex(), 'items': [], 'note': ''}
    length = len(json.dumps(order))
    while True:
        item = {'sku': f'SKU-{generator.randrange(10**6)}', 'title': ' '.join(generator.sample(WORDS, generator.randint(2, 6))),
                'quantity': generator.randint(1, 9), 'price': generator.randrange(10**4) / 100}
        length += len(json.dumps(item)) + len(', ')
        if length > size:
            break
        order['items'].append(item)
    order['note'] = generator.randbytes(size).hex()[:size - len(json.dumps(order))]
    return json.dumps(order)
