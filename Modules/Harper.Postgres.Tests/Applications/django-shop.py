# A shop with Django's sign-in, in two versions. The arguments are a step, the version, and for "sell" the customer.
import os
import sys
from pathlib import Path

import django
from django.conf import settings
from django.core.management import call_command

step, is_new = sys.argv[1], sys.argv[2] == "2"
Path("shop/migrations").mkdir(parents=True, exist_ok=True)
Path("shop/migrations/__init__.py").touch()
Path("shop/models.py").write_text(f"""
from django.db import models

class Product(models.Model):
    name = models.CharField(max_length={80 if is_new else 20}, unique=True, db_column="{"title" if is_new else "name"}")
    price = models.DecimalField(max_digits=8, decimal_places=2)
    stock = models.PositiveIntegerField()
    buyer = models.TextField(null=True)
    {"" if is_new else "note = models.TextField(default='')"}

    class Meta:
        db_table = "product"

class Sale(models.Model):
    product = models.ForeignKey(Product, models.PROTECT)
    customer = models.ForeignKey("auth.User", models.CASCADE)
    {"state = models.CharField(max_length=9, default='paid', db_index=True)" if is_new else ""}

    class Meta:
        db_table = "sale"
""")
sys.dont_write_bytecode = True
sys.path.insert(0, os.getcwd())
settings.configure(
    SECRET_KEY="only for this spec",
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}},
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions", "shop"],
    DEFAULT_AUTO_FIELD="django.db.models.BigAutoField",
    PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
)
django.setup()

from django.contrib.auth.models import Group, User
from django.db import transaction
from django.db.models import F
from django.test import Client
from shop.models import Product, Sale

if step == "migrate":
    call_command("makemigrations", "shop", verbosity=0, interactive=False)
    call_command("migrate", verbosity=0)
    Group.objects.get_or_create(name="customers")
    Product.objects.update_or_create(name="tea", defaults={"price": 12}, create_defaults={"price": 10, "stock": 100})
elif step == "sell":
    customer = User.objects.create_user(sys.argv[3], password="secret")
    customer.groups.add(Group.objects.get())
    assert Client().login(username=customer.username, password="secret")
    with transaction.atomic():
        product = Product.objects.select_for_update().get(name="tea")
        product.stock, product.buyer = F("stock") - 1, customer.username
        product.save()
        Sale.objects.create(product=product, customer=customer)
else:
    names = sorted(sale.customer.username for sale in Sale.objects.filter(customer__groups__name="customers"))
    print(*(name for name in names if Client().login(username=name, password="secret")))
print("done")
