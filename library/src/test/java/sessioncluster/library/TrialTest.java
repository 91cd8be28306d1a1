package sessioncluster.library;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TrialTest {

    private final Trial trial = new Trial();

    @Test
    void sharedObjectFailsEachTime() {
        List<Object> shared = new ArrayList<>(List.of(new Object()));
        assertEquals(Trial.Result.UNSAVEABLE, trial.of(shared));
        assertEquals(Trial.Result.UNSAVEABLE, trial.of(shared));
        assertEquals(Trial.Result.SAVEABLE, trial.of("cart"));
    }

    @Test
    void listThatARequestChangesIsNotUnsaveable() {
        assertEquals(Trial.Result.SAVEABLE, trial.of(listThatChanges(1)));
        assertEquals(Trial.Result.CHANGING, trial.of(listThatChanges(Integer.MAX_VALUE)));
    }

    private static List<Object> listThatChanges(int times) {
        List<Object> list = new ArrayList<>();
        list.add(new Changer(list, times));
        return list;
    }

    /** Changes its list while that is written, as a request on another thread would. */
    private static final class Changer implements Serializable {
        private static final long serialVersionUID = 1;

        private final transient List<Object> list;
        private int times;

        Changer(List<Object> list, int times) {
            this.list = list;
            this.times = times;
        }

        private void writeObject(ObjectOutputStream stream) {
            if (times-- > 0) {
                list.add("item");
            }
        }
    }
}
