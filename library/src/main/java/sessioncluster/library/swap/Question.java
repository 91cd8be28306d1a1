package sessioncluster.library.swap;

/**
 * The types of control request that ReceiverClient sends to MoveReceiver. Don't rename the constants, because the
 * requests carry their names.
 *
 * <pre>
 * PING     checks that Redis responds
 * TRY      checks that a session could be stored in Redis, without saving the session
 * SAVE     saves a session in Redis
 * DELETE   undoes a SAVE whose result is unknown
 * FIND     checks whether Redis has a session for the request's cookies. The client sends FIND before it forwards a
 *          request, and waits if the receiver is shutting down
 * EXPORT   returns a session from Redis, for the client to keep in memory
 * RELEASE  deletes an exported session from Redis
 * </pre>
 */
enum Question { PING, TRY, SAVE, DELETE, FIND, EXPORT, RELEASE }
