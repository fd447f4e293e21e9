package org.trestle.feature.roster;

/** The subscription state between an account and a contact (RFC 6121 A.1), from the account's point of view. */
enum SubscriptionState {
    NONE(false, false, false, false),
    NONE_PENDING_OUT(false, false, true, false),
    NONE_PENDING_IN(false, false, false, true),
    NONE_PENDING_OUT_IN(false, false, true, true),
    TO(true, false, false, false),
    TO_PENDING_IN(true, false, false, true),
    FROM(false, true, false, false),
    FROM_PENDING_OUT(false, true, true, false),
    BOTH(true, true, false, false);

    private static final SubscriptionState[] ALL = values();

    private final boolean to;
    private final boolean from;
    private final boolean out;
    private final boolean in;

    SubscriptionState(boolean to, boolean from, boolean out, boolean in) {
        this.to = to;
        this.from = from;
        this.out = out;
        this.in = in;
    }

    /** Returns whether the account receives the contact's presence. */
    boolean to() {
        return to;
    }

    /** Returns whether the contact receives the account's presence. */
    boolean from() {
        return from;
    }

    /** Returns whether the account has sent the contact a subscription request that is still pending. */
    boolean out() {
        return out;
    }

    /** Returns whether the contact's subscription request is pending. */
    boolean in() {
        return in;
    }

    SubscriptionState withTo(boolean now) {
        return of(now, from, out && !now, in);
    }

    SubscriptionState withFrom(boolean now) {
        return of(to, now, out, in && !now);
    }

    SubscriptionState withOut(boolean now) {
        return of(to, from, now && !to, in);
    }

    SubscriptionState withIn(boolean now) {
        return of(to, from, out, now && !from);
    }

    /** Returns the value of the attribute {@code subscription} (RFC 6121 2.1.2.5). */
    String subscription() {
        if (to) {
            return from ? "both" : "to";
        }
        return from ? "from" : "none";
    }

    /** Returns the stored form: the four flags as bits 0 to 3. */
    int bits() {
        return bits(to, from, out, in);
    }

    /**
     * Returns the state for its stored form.
     *
     * @throws IllegalArgumentException when no state has these bits
     */
    static SubscriptionState of(int bits) {
        for (SubscriptionState state : ALL) {
            if (state.bits() == bits) {
                return state;
            }
        }
        throw new IllegalArgumentException("no subscription state has the bits " + bits);
    }

    private static SubscriptionState of(boolean to, boolean from, boolean out, boolean in) {
        return of(bits(to, from, out, in));
    }

    private static int bits(boolean to, boolean from, boolean out, boolean in) {
        return (to ? 1 : 0) | (from ? 2 : 0) | (out ? 4 : 0) | (in ? 8 : 0);
    }
}
