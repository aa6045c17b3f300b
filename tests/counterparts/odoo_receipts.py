"""Posts goods receipts to a real Odoo through a mesh: python odoo_receipts.py BINARY FOLDER FIRST_PORT

`odoo.sh` starts Odoo. Each check asks Odoo itself what has arrived.
"""
import json
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lossy_proxy import LossyProxy
from mesh import Mesh, wait_until

BINARY, FOLDER, PORT = sys.argv[1], Path(sys.argv[2]), int(sys.argv[3])
ADMIN_KEY, GATEWAY_KEY, STRANGER_KEY = (FOLDER / 'keys').read_text().split()
# The requests of `postReceipt`, in their order.
STEPS = ['web_search_read', 'write', 'button_validate', 'web_read']


def odoo(model, method, **arguments):
    headers = {'authorization': f'Bearer {ADMIN_KEY}', 'content-type': 'application/json'}
    request = urllib.request.Request(f'http://127.0.0.1:{PORT}/json/2/{model}/{method}', json.dumps(arguments).encode(), headers)
    with urllib.request.urlopen(request, timeout=120) as response:
        return json.load(response)


def is_up():
    try:
        return odoo('res.users', 'context_get')
    except OSError:
        return None


def create(model, **values):
    return odoo(model, 'create', vals_list=[values])[0]


def unit(name):
    return odoo('uom.uom', 'search', domain=[['name', '=', name]], context={'active_test': False})[0]


class Order:
    """`lines`: code of the product, quantity, unit."""

    def __init__(self, *lines, confirmed=True):
        rows = [[0, 0, dict(product_id=odoo('product.product', 'search', domain=[['default_code', '=', code]])[0], product_qty=quantity,
                            product_uom_id=unit(name), price_unit=1)] for code, quantity, name in lines]
        rows.insert(0, [0, 0, dict(display_type='line_section', name='Goods', product_qty=0)])
        self.id = create('purchase.order', partner_id=create('res.partner', name='Stone Mill'), order_line=rows)
        if confirmed:
            odoo('purchase.order', 'button_confirm', ids=[self.id])
        self.name = odoo('purchase.order', 'read', ids=[self.id], fields=['name'])[0]['name']

    def moves(self, state):
        """The quantities in the unit of the stock: those that have arrived, or those that are expected."""
        domain = [['purchase_line_id.order_id', '=', self.id], ['state', '=', state]]
        field = 'quantity' if state == 'done' else 'product_uom_qty'
        return sorted(move[field] for move in odoo('stock.move', 'search_read', domain=domain, fields=[field]))

    def expect(self, arrived, expected):
        found = self.moves('done'), self.moves('assigned')
        assert found == (arrived, expected), f'{self.name}: arrived and expected are {found}, not {(arrived, expected)}'


class Proxy(LossyProxy):
    """After Odoo has carried out the next request that ends with `step`, it runs `trouble`. If that returns true, the response is lost."""
    step = trouble = None

    def loses(self, method, path):
        if not self.step or not path.endswith(f'/{self.step}'):
            return False
        self.step = None
        return self.trouble()


def flow(connection, operation, arguments):
    call = {'call': f'{connection}.{operation}', 'with': {name: f'${{ .{name} }}' for name in arguments}}
    failure = {'as': 'error', 'do': [{'note': {'set': {'error': '${ $error.title }', 'detail': '${ $error.detail }'}}}]}
    document = dict(dsl='1.0.3', namespace='counterparts', name=f'{connection}-{arguments[-1].lower()}', version='1.0.0')
    return {'document': document, 'do': [{'attempt': {'try': [{'ask': call}], 'catch': failure}}]}


def post(mesh, order, reference, delivery, connection='erp'):
    """`delivery`: a weight, or lines."""
    key = 'lines' if isinstance(delivery, list) else 'netKg'
    number = order if isinstance(order, str) else order.name
    return mesh.call(f'{connection}-{key.lower()}', order=number, reference=reference, **{key: delivery})


def check_weights(mesh, _):
    order = Order(('FLOUR', 30, 'Ton'))
    read = mesh.call('erp-id', id=order.name)
    assert (read['open'], read['openKg'], read['supplierName']) == (True, 30000, 'Stone Mill'), read
    assert [(line['item'], line['ordered'], line['open'], line['unit']) for line in read['lines']] == [('FLOUR', 30, 30, 'Ton')], read
    first = post(mesh, order, 'MÜ-L 305/1', 23875)
    assert first.get('lines') == [dict(line=read['lines'][0]['line'], item='FLOUR', quantity=23.875, unit='Ton')], first
    assert post(mesh, order, 'MÜ-L 305/1', 23875) == first
    assert post(mesh, order, 'MÜ-L 305/1', 5000)['error'] == 'reference-used'
    order.expect([23875], [6125])
    assert mesh.call('erp-id', id=order.name)['openKg'] == 6125
    last = post(mesh, order, 'MÜ-L 305', 6200)
    assert last['id'] != first['id'] and post(mesh, order, 'MÜ-L 305', 6200) == last, last
    assert post(mesh, order, 'third', 10)['error'] == 'order-closed'
    assert mesh.call('erp-id', id=order.name)['open'] is False
    order.expect([6200, 23875], [])


def check_lines(mesh, _):
    order = Order(('FLOUR', 500, 'kg'), ('PALLET', 10, 'Units'), ('FREIGHT', 1, 'Units'))
    assert post(mesh, order, 'a', 400)['error'] == 'wrong-line'
    assert post(mesh, order, 'a', [dict(item='FREIGHT', quantity=1)])['error'] == 'wrong-line'
    assert post(mesh, order, 'a', [dict(item='FLOUR', quantity=0.4, unit='Ton')])['error'] == 'wrong-unit'
    assert 'id' in post(mesh, order, 'a', [dict(item='PALLET', quantity=4)])
    order.expect([4], [6, 500])
    assert 'id' in post(mesh, order, 'b', [dict(item='PALLET', quantity=6), dict(item='FLOUR', quantity=499.5, unit='KG')])
    order.expect([4, 6, 499.5], [0.5])


def check_refusals(mesh, _):
    order, cancelled = Order(('FLOUR', 500, 'kg')), Order(('FLOUR', 500, 'kg'))
    odoo('purchase.order', 'button_cancel', ids=[cancelled.id])
    for target, kg, error in [(order, 0, 'validation'), (order, -20, 'validation'), (order, 0.001, 'wrong-unit'),
                              (cancelled, 5, 'order-closed'), (Order(('FLOUR', 5, 'kg'), confirmed=False), 5, 'order-closed'),
                              (Order(('PALLET', 5, 'Units')), 5, 'wrong-unit'), ('P99999', 5, 'not-found')]:
        result = post(mesh, target, 'a', kg)
        assert result.get('error') == error, f'{kg} kg: {result}'
        print('  ', result['detail'])
    denied = post(mesh, order, 'a', 5, 'stranger')
    assert denied['error'] == 'not-allowed' and 'not allowed to access' in denied['detail'], denied
    order.expect([], [500])
    # What Odoo has refused must not arrive with the next delivery.
    mixed = Order(('YEAST', 20, 'kg'), ('PALLET', 10, 'Units'))
    refused = post(mesh, mixed, 'a', [dict(item='YEAST', quantity=20)])
    assert refused['error'] == 'not-accepted' and 'Odoo refuses: You need to supply a Lot' in refused['detail'], refused
    print('  ', refused['detail'])
    assert 'id' in post(mesh, mixed, 'b', [dict(item='PALLET', quantity=10)])
    assert post(mesh, mixed, 'a', [dict(item='YEAST', quantity=20)])['error'] == 'not-accepted'
    mixed.expect([10], [20])


def after_each_step(mesh, proxy, trouble, arrived):
    for step in STEPS:
        order = Order(('FLOUR', 1000, 'kg'))
        proxy.step, proxy.trouble = step, lambda order=order: trouble(order)
        receipt = post(mesh, order, 'first', 300)
        assert proxy.step is None, f'{step} was not requested'
        assert [line['quantity'] for line in receipt.get('lines', [])] == [300], f'{step}: {receipt}'
        order.expect(arrived, [1000 - sum(arrived)])
        yield order


def check_lost_responses(mesh, proxy):
    list(after_each_step(mesh, proxy, lambda _: True, [300]))


def check_killed_gateways(mesh, proxy):
    def kill(_):
        mesh.kill_and_start()
        return True
    list(after_each_step(mesh, proxy, kill, [300]))


def check_another_delivery_in_between(mesh, proxy):
    def deliver(order):
        post(mesh, order, 'second', 200)
    for order in after_each_step(mesh, proxy, deliver, [200, 300]):
        assert 'id' in post(mesh, order, 'second', 200)
        order.expect([200, 300], [500])


def check_deliveries_at_once(mesh, _):
    order = Order(('FLOUR', 1000, 'kg'))
    with ThreadPoolExecutor() as pool:
        receipts = list(pool.map(lambda kg: post(mesh, order, f'lorry {kg}', kg), [10, 20, 30, 30]))
    assert len({receipt['id'] for receipt in receipts}) == 3, receipts
    order.expect([10, 20, 30], [940])


def main():
    wait_until('Odoo answers', is_up, 300)
    for code, name, values in [('FLOUR', 'kg', {}), ('PALLET', 'Units', {}), ('YEAST', 'kg', dict(tracking='lot')),
                               ('FREIGHT', 'Units', dict(type='service', is_storable=False))]:
        create('product.product', **{'name': code.title(), 'default_code': code, 'uom_id': unit(name), 'is_storable': True, **values})
    receipts = odoo('stock.picking.type', 'search', domain=[['code', '=', 'incoming']])
    odoo('stock.picking.type', 'write', ids=receipts, vals=dict(use_create_lots=True))
    proxy = Proxy(PORT + 1, PORT)
    mesh = Mesh(BINARY, str(FOLDER / 'mesh'), PORT + 30, {'erp': dict(token=GATEWAY_KEY), 'stranger': dict(token=STRANGER_KEY)}, {})
    try:
        parameters = dict(url=f'http://{proxy.own}')
        resources = [dict(kind='connection', name=name, connector='odoo', parameters=parameters, secrets=dict(key=name))
                     for name in ('erp', 'stranger')]
        resources += [flow('erp', 'readOrder', ['id']), flow('erp', 'postReceipt', ['order', 'reference', 'lines'])]
        resources += [flow(name, 'postReceipt', ['order', 'reference', 'netKg']) for name in ('erp', 'stranger')]
        (FOLDER / 'resources.yaml').write_text('\n---\n'.join(json.dumps(resource) for resource in resources))
        mesh.run('apply', '--file', str(FOLDER / 'resources.yaml'))
        for check in (check_weights, check_lines, check_refusals, check_lost_responses, check_another_delivery_in_between,
                      check_deliveries_at_once, check_killed_gateways):
            check(mesh, proxy)
            print('ok', check.__name__.removeprefix('check_').replace('_', ' '), flush=True)
    finally:
        mesh.stop()


if __name__ == '__main__':
    main()
