package org.trestle.admin.backup;

/** The kinds of access that a rollback can bring back, in the order in which it lists them. */
public enum AccessKind {
    DELETED_USER("deleted users"),
    DISABLED_USER("disabled users"),
    POSSIBLY_DISABLED_USER("deleted users whom an earlier release may have disabled"),
    PASSWORD("old passwords of users"),
    ADMIN_ROLE("former administrators"),
    OPERATOR("deleted operators"),
    OPERATOR_PASSWORD("old passwords of operators"),
    SSH("former SSH access and keys"),
    CALL_BRIDGE("deleted call bridges and old secrets"),
    CALL_BRIDGE_GRANT("former grants of call bridges"),
    GATEWAY("deleted components, old secrets and privileges"),
    TURN_USER("deleted TURN users and old passwords"),
    TURN_KEY("old TURN keys"),
    JITSI_TOKEN("old settings for Jitsi's tokens"),
    DELETED_SPACE("links of deleted spaces"),
    SPACE_LINK("old links and passcodes of spaces"),
    SPACE_ACCESS("former members and access methods of spaces"),
    GROUP_MEMBER("former members of groups"),
    ROOM_AFFILIATION("former affiliations and banned users");

    private final String label;

    AccessKind(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }
}
