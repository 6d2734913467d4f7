#!/bin/bash
# Makes a project of Django in the current folder, with an application whose models change once. PGHOST and its kin name the server.
# With the argument "steps" it also takes the first steps; otherwise the project is left with its migrations unapplied.
set -euo pipefail
python -m django startproject site1 .
python manage.py startapp polls
cat >>site1/settings.py <<'END'
import os
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}}
INSTALLED_APPS += ["polls"]
ALLOWED_HOSTS = ["*"]
END
cat >polls/admin.py <<'END'
from django.contrib import admin
from .models import Choice, Question
admin.site.register(Question, list_display=["text", "asked"], list_filter=["asked"], search_fields=["text"], date_hierarchy="asked")
admin.site.register(Choice)
END
cat >polls/models.py <<'END'
from django.db import models
from django.utils import timezone

class Question(models.Model):
    text = models.CharField(max_length=200)
    asked = models.DateTimeField(default=timezone.now)

class Choice(models.Model):
    question = models.ForeignKey(Question, on_delete=models.CASCADE)
    label = models.CharField(max_length=20)
    votes = models.IntegerField(default=0)
END
python manage.py makemigrations -v0
sed -i 's/max_length=20)/max_length=50, db_index=True)/; s/IntegerField/PositiveBigIntegerField/' polls/models.py
cat >>polls/models.py <<'END'
    stake = models.DecimalField(max_digits=8, decimal_places=2, default="0.50")
    more = models.JSONField(default=dict, blank=True)

    class Meta:
        unique_together = [("question", "label")]
END
python manage.py makemigrations -v0 --name more
[ "${1:-}" = steps ] || exit 0

python manage.py migrate
DJANGO_SUPERUSER_PASSWORD=secret python manage.py createsuperuser --no-input --username ann --email ann@example.org
python manage.py shell -v0 <<'END'
from django.db import IntegrityError
from django.db.models import F, Sum
from django.test import Client
from polls.models import Choice, Question

question = Question.objects.create(text="Tea?")
Choice.objects.bulk_create([Choice(question=question, label=label, more={"rank": rank}) for rank, label in enumerate(["yes", "no"])])
print(Choice.objects.update_or_create(question=question, label="yes", defaults={"votes": 2})[1], Choice.objects.update(votes=F("votes") + 1))
print(Question.objects.filter(asked=question.asked, asked__year=question.asked.year).count(), Choice.objects.aggregate(Sum("stake"), Sum("votes")))
print([choice.label for choice in Choice.objects.filter(more__rank__lt=1).iterator()], Choice.objects.filter(more__contains={"rank": 1}).count())
try:
    Choice.objects.create(question_id=99, label="lost")
except IntegrityError as error:
    print(error)
browser = Client()
print(browser.login(username="ann", password="secret"))
print([browser.get("/admin/" + page).status_code for page in ("", "polls/question/?q=tea", "polls/choice/1/change/", "auth/user/1/change/")])
END
python manage.py inspectdb polls_choice auth_user_groups
python manage.py dumpdata polls -o polls.json -v0
python manage.py flush --no-input
python manage.py loaddata polls.json
python manage.py migrate polls zero
echo done
