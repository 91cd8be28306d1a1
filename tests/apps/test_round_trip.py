"""A logged-in visitor's session moves into Redis and back, between two real JVMs.

This is the quick check of the library with Spring Session, which its JUnit tests don't have.
"""

from time import time

from lab.counting import counter_jar
from roles.profile import Profile
from tests.apps.counter_visitors import Visitor, eventually
from tests.apps.local_swap import ALL_MOVED, NEW_ID, OLD_ID, local_swap


def test_session_keeps_its_expiry_its_changes_and_its_place_in_the_limit_of_logins(tmp_path):
    with local_swap(tmp_path, counter_jar("4")) as (swap, stack):
        sticky = stack.enter_context(swap.running(Profile.STICKY, OLD_ID))
        ada = Visitor(sticky, "ada")
        ada.ask(sticky, "/cart/add?item=tea")
        clustered = swap.new = stack.enter_context(swap.running(Profile.CLUSTERED, NEW_ID))

        last_use = time()
        timeout = int(ada.ask(sticky, "/cart/timeout").text)
        assert ALL_MOVED in swap.give("move")
        seconds_left = int(swap.redis.ask("PTTL", swap.key_of(ada.cookie))) / 1000
        assert time() + seconds_left >= int(last_use) + timeout

        ada.ask(clustered, "/cart/add-around-commit")
        eventually(lambda: ada.ask(clustered, "/cart/show").text == "[tea, before, after]")

        # Only Redis has ever had this session.
        bob = Visitor(clustered, "bob")
        swap.list_sessions()
        assert ALL_MOVED in swap.give("take")
        assert ada.ask(sticky, "/cart/show").text == "[tea, before, after]"
        # The app allows one login for each user, so a second login ends the first.
        assert Visitor(sticky, "bob").is_logged_in(sticky)
        assert not bob.is_logged_in(sticky)
