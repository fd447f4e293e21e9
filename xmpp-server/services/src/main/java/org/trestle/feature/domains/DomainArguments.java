package org.trestle.feature.domains;

import org.trestle.admin.capability.SettingsSection;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.config.DomainName;
import org.trestle.runtime.shell.ConsoleException;

/** Parses the domain names in commands. */
public final class DomainArguments {
    private DomainArguments() {}

    /** Parses a domain name that is valid both in JIDs and in certificates. */
    public static String hostName(String text) throws ConsoleException {
        try {
            return DomainName.of(text);
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(
                    "\"" + text + "\" is not a domain name such as example.com" + invalid.getMessage(), invalid);
        }
    }

    public static String canonical(String text) throws ConsoleException {
        Jid jid = Jid.parse(text);
        if (jid instanceof DomainJid) {
            return jid.domain();
        }
        throw new ConsoleException("\"" + text + "\" is not a domain name such as example.com");
    }

    /** Returns whether a domain is a MUC service once the settings file of this entry has been applied. */
    public static boolean hostsRooms(SettingsSection.Draft<?> entry, String domain) {
        String enabled = entry.text("room-services", domain, "enabled");
        return enabled.isEmpty() ? entry.declares("room-services", domain) : Boolean.parseBoolean(enabled);
    }
}
