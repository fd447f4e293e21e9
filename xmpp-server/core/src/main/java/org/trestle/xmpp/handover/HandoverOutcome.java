package org.trestle.xmpp.handover;

/** What a handover has done with a participant. Rows store these names, except for the two that only a {@link HandoverCensus} assigns. */
public enum HandoverOutcome {
    TAKEN_BACK(""),
    /** The participant was taken back, and the bridge has made it the moderator of a call that had none. */
    PROMOTED(""),
    /** The participant was taken back, but its role could not be restored. */
    LOWER_ROLE(""),
    REFUSED("the bridge's new instance has refused the join"),
    TIMED_OUT("no instance of the bridge has confirmed the join within " + Handover.TIMEOUT.toSeconds() + " s"),
    NOT_REPEATABLE("the server cannot repeat the join at the bridge's new instance"),
    NO_MODERATOR("the call was ended, because the bridge's new instance has not taken a moderator back"),
    NOT_RESTORED("the call was ended, because its settings could not be restored on the bridge's new instance"),
    HIGHER_ROLE("the bridge's new instance has assigned a higher role than the former one"),
    UNCONFIRMED("the bridge has not confirmed the join with presence, so it is not repeated"),
    UNRECORDED("the cluster has no record of the join, which probably precedes the handover setting");

    private final String reason;

    HandoverOutcome(String reason) {
        this.reason = reason;
    }

    public boolean isRemoval() {
        return !reason.isEmpty();
    }

    /** Returns why the participant was removed, for the participant and the operator. */
    public String reason() {
        return reason;
    }
}
