package org.trestle.base.budget;

/** The classes of {@link Principal}. The limits page lists them with their descriptions. */
public enum PrincipalClass {
    UNAUTHENTICATED(Priority.UNAUTHENTICATED, "A peer that has not logged in", "Its network"),
    ANONYMOUS(Priority.ANONYMOUS, "An anonymous session", "Its network"),
    GUEST(Priority.ANONYMOUS, "A guest account", "Its space and its network"),
    REMOTE(Priority.ANONYMOUS, "A user or service of another server", "Its registrable domain"),
    ACCOUNT(Priority.ACCOUNT, "A registered account, with all its sessions", "Nobody"),
    GATEWAY(
            Priority.ACCOUNT,
            "A gateway or another component that is not a call bridge, with all its contacts",
            "Nobody"),
    COMPONENT(Priority.RESERVED, "A call bridge, the Jitsi focus, an operator or the server itself", "Nobody");

    private static final int TOTAL_PERCENT_OF_FREE_IDENTITIES = 50;

    private final Priority priority;
    private final String description;
    private final String sharesWith;

    PrincipalClass(Priority priority, String description, String sharesWith) {
        this.priority = priority;
        this.description = description;
        this.sharesWith = sharesWith;
    }

    public Priority priority() {
        return priority;
    }

    /** Returns whether a peer can obtain any number of identities of this class at no cost. */
    public boolean hasFreeIdentities() {
        return priority.compareTo(Priority.ACCOUNT) < 0;
    }

    /** Returns how much of a budget's {@code limit} all principals of this class may hold together. */
    public long totalOf(long limit) {
        return hasFreeIdentities()
                ? Math.max(1, Priority.percentOf(limit, TOTAL_PERCENT_OF_FREE_IDENTITIES))
                : priority.shareOf(limit);
    }

    public String description() {
        return description;
    }

    /** Returns whose allowance a principal of this class uses besides its own. */
    public String sharesWith() {
        return sharesWith;
    }
}
