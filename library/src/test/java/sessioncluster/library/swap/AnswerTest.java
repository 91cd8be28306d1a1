package sessioncluster.library.swap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AnswerTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "done | DONE", "no | NO", "the slot that uses Redis does not answer. Deploy again when it does | UNANSWERED",
        "Redis is full. Raise redis_memory_percent, and deploy again | REDIS_FAILURE",
        "the class shop.Cart in the attribute cart cannot be stored in Redis and read again | OBSTACLE",
    })
    void textOfAReleasedJvmGetsItsKind(String text, Answer.Kind kind) {
        assertEquals(kind, Answer.kindOfReleased(text));
    }

    @Test
    void releasedJvmUnderstandsTheCurrentTexts() {
        for (Answer answer : List.of(Answer.DONE, Answer.NO, Answer.UNANSWERED,
                Answer.redisFailure(new IllegalStateException()), Answer.redisFailure(new IllegalStateException("OOM command")))) {
            assertEquals(answer.kind, Answer.kindOfReleased(answer.text), answer.text);
        }
    }
}
