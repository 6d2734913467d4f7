# Wagtail's steps for PackagedApplicationSpecs: pages, revisions, full-text search and the admin interface.
import os
import sys

import django
from django.conf import settings
from django.core.management import call_command
from django.urls import include, path

settings.configure(
    SECRET_KEY="only for this spec",
    ALLOWED_HOSTS=["testserver"],
    ROOT_URLCONF=__name__,
    STATIC_URL="/static/",
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}},
    INSTALLED_APPS=[
        *(f"wagtail.{name}" for name in "contrib.forms contrib.redirects embeds sites users snippets documents images search admin".split()),
        "wagtail",
        "taggit",
        *(f"django.contrib.{name}" for name in "auth contenttypes sessions messages staticfiles postgres".split()),
    ],
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
        "django.contrib.messages.middleware.MessageMiddleware",
    ],
    TEMPLATES=[{
        "BACKEND": "django.template.backends.django.DjangoTemplates",
        "APP_DIRS": True,
        "OPTIONS": {"context_processors": ["django.template.context_processors.request", "django.contrib.auth.context_processors.auth"]},
    }],
    WAGTAIL_SITE_NAME="Atlas",
    WAGTAILADMIN_BASE_URL="http://testserver",
    WAGTAIL_ENABLE_UPDATE_CHECK=False,
    WAGTAIL_GRAVATAR_PROVIDER_URL=None,
)
django.setup()

from django.contrib.auth.models import User
from django.test import Client
from wagtail.models import Page
from wagtail.search.query import Phrase, PlainText

urlpatterns = [path("admin/", include("wagtail.admin.urls")), path("", include("wagtail.urls"))]

if sys.argv[1] == "install":
    call_command("migrate", verbosity=0)
elif sys.argv[1] == "write":
    user = User.objects.create_superuser("ann")
    home = Page.objects.get(depth=2)
    pages = [home.add_child(instance=Page(title=title)) for title in ["Running rivers", "Quiet mountains", "A river of old stones", "Dry river"]]
    for page in pages:
        page.save_revision(user=user, log_action=True).publish(user=user)
    pages[2].move(pages[1], pos="last-child")
    pages[3].delete()
    call_command("update_index", verbosity=0)
else:
    for query in ["river", Phrase("old stone"), PlainText("river") & ~PlainText("run")]:
        print([(page.url_path, round(page.score, 4)) for page in Page.objects.live().search(query).annotate_score("score")])
    print([page.title for page in Page.objects.autocomplete("moun")])
    client = Client()
    client.force_login(User.objects.get())
    for address in ["", "pages/2/", "pages/3/edit/", "pages/3/history/", "pages/search/?q=riv", "reports/site-history/", "reports/aging-pages/"]:
        response = client.get("/admin/" + address)
        print(address, response.status_code, b"Running rivers" in response.content)
print("done")
