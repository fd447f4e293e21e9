package org.trestle.deploy.simulation;

/**
 * A documented exception to the delivery guarantee. {@link Guarantee} decides whether one applies to a violation.
 *
 * <p>An excuse must follow from the {@code StanzaCopies}, or from a new login of the stanza's own sender or recipient. For a connector, a
 * single fault excuses no loss and no repetition, unless its peer has logged in again or is a plain component.
 */
enum Excuse {
    /** A stanza to or from a plain component, or the error for one, was in a socket that broke, or only on the node that read it. */
    PLAIN_COMPONENT_LOSS,
    /** A plain component got a stanza again on its next connection, because a node with a copy failed, or it was resent or replayed. */
    PLAIN_COMPONENT_DUPLICATE,
    /** A stanza of a plain component's broken connection was overtaken on the next one. */
    PLAIN_COMPONENT_ORDER,
    /** A stanza was returned because a plain component stayed away for longer than the server waits. */
    PLAIN_COMPONENT_ABSENT,
    /** A presence or an IQ response was dropped, because the session for which it was meant, or that of the presence, has ended. */
    ENDED_SESSION_DROP,
    /** A stanza was returned, or the room refused it, because its sender or recipient had lost its session. */
    ENDED_SESSION_BOUNCE,
    /** The recipient's new session got a message or an IQ result again, or late. */
    NEW_SESSION_REPEAT,
    /** The recipient logged in again, and the last node with a copy of a direct stanza failed. */
    NEW_SESSION_LOSS,
    /** The sender logged in again while its unacknowledged stanza was in flight. */
    NEW_SESSION_OF_SENDER,
    /** A request went to a session that had not enabled resumption yet, and its connection broke. */
    NO_RESUMPTION_LOSS,
    /** A message is in the archive, but a double failure kept it there. */
    ONLY_IN_ARCHIVE,
    /** A stanza arrived, and its sender got an error which says that the outcome is unknown. */
    UNKNOWN_OUTCOME,

    /** A gateway's full queue returned a stanza with an unknown outcome, and another connection or copy delivered it. */
    UNKNOWN_OUTCOME_BEYOND_BOUND,
    /** A stanza was returned because a commit failed or timed out. */
    FAILED_COMMIT,
    /** A direct stanza and one in the log swapped places while the recipient moved or logged in, or a node with a copy was out. */
    ORDER_BETWEEN_PATHS,
    /** Two direct stanzas swapped places, because a node failed while their recipient moved. */
    ORDER_IN_INTERRUPTED_MOVE,
    /** A link to another server sent a stanza again on a stream that it could not resume. */
    LINK_NOT_RESUMED,
    /** A session ended, because its node and its standby were out at the same time. */
    DOUBLE_FAILURE_SESSION,
    /** A stanza was lost with such a session, and the last node that got a copy was one of the two. */
    DOUBLE_FAILURE_LOSS,
    /** A stanza was repeated or overtaken, and a node with a copy failed while another was out. */
    DOUBLE_FAILURE_REPEAT
}
