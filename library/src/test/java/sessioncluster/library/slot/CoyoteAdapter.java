package sessioncluster.library.slot;

import sessioncluster.library.support.Tasks;

/** Has the frame by which Tomcat's requests are recognized. */
public final class CoyoteAdapter {

    public static void service(Tasks.Task work) {
        Tasks.attempt("serve", work);
    }
}
