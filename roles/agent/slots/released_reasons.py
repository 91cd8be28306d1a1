"""Translates the reasons of released JVMs, which send no code. Their wording can't change."""

import re

from roles.agent.slots.reasons import Code

# Kits 0.4.0 and 0.5.0 report every obstacle to a move as `unfit`. The obstacles with these words
# don't keep Redis from storing a session.
OLD_OBSTACLES_TO_MOVING = "would get copies|would become a copy|^Wicket keeps|^Tomcat itself keeps"
# With these words, they report a lost value, which newer kits mark as `doubtful`.
OLD_LOST_VALUES = "would lose its value|would be altered|^Hibernate has not loaded"
ABOUT_A_CLASS = "Serializable|transient|writeObject|^Spring's proxy for"


def code_of(reason: str) -> Code:
    if reason.startswith("Redis "):
        return Code.REDIS_FAILURE
    return Code.CLASS_OBSTACLE if re.search(ABOUT_A_CLASS, reason) else Code.OTHER


def is_only_obstacle_to_moving(reason: str) -> bool:
    return bool(re.search(OLD_OBSTACLES_TO_MOVING, reason))


def is_lost_value(reason: str) -> bool:
    return bool(re.search(OLD_LOST_VALUES, reason))
