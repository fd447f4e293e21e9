package org.trestle.feature.imports;

import java.util.Locale;

/** The kinds of records that an import or export counts. */
public enum MigratedRecordType {
    ACCOUNTS("Accounts"),
    CONTACTS("Contacts"),
    SUBSCRIPTION_REQUESTS("Subscription requests"),
    BLOCKED_ADDRESSES("Blocked addresses"),
    VCARDS("vCards"),
    PRIVATE_XML("Private XML elements"),
    PEP_NODES("PEP nodes"),
    PEP_ITEMS("PEP items"),
    ARCHIVE_PREFERENCES("Archive preferences"),
    ARCHIVED_MESSAGES("Archived messages"),
    OFFLINE_MESSAGES("Offline messages"),
    ROOMS("Rooms"),
    ROOM_MESSAGES("Room messages"),
    GROUPS("Groups");

    private final String label;

    MigratedRecordType(String label) {
        this.label = label;
    }

    String label() {
        return label;
    }

    String jsonName() {
        return name().toLowerCase(Locale.ROOT);
    }
}
