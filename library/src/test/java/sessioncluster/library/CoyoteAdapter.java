package sessioncluster.library;

/** Has the frame by which Tomcat's requests are recognized. */
final class CoyoteAdapter {

    static void service(Tasks.Task work) {
        Tasks.attempt("serve", work);
    }
}
