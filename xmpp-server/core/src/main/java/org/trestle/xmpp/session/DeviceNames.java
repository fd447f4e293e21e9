package org.trestle.xmpp.session;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.auth.fast.FastTokenStore;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.FullJid;

/**
 * Names the device of a session, such that every node can read the name from the session's directory entry. A client
 * that identifies its installation (XEP-0388) has the name of its FAST tokens. Any other client is named after its
 * resource.
 */
public final class DeviceNames {
    /** Matches the name at the end of a resource that Bind 2 has assigned. */
    private static final Pattern IN_RESOURCE = Pattern.compile("(?s)(?:.*/)?([0-9a-f]{12})");

    private static final char SESSION_ID_SEPARATOR = '~';

    private DeviceNames() {}

    public static String of(Binding binding) {
        return of(binding.account(), binding.resource(), binding.session());
    }

    static String of(String account, String resource, String sessionId) {
        int separator = sessionId.indexOf(SESSION_ID_SEPARATOR);
        return separator < 0 ? ofResource(account, resource) : sessionId.substring(separator + 1);
    }

    public static String ofResource(String account, String resource) {
        Matcher named = IN_RESOURCE.matcher(resource);
        return named.matches() ? named.group(1) : FastTokenStore.clientName(account, "resource " + resource);
    }

    /** Returns the ID for a new session, extended by the name of its device if the resource does not show that name. */
    public static String sessionId(String id, FullJid jid, @Nullable LoginCredential credential) {
        String device = credential == null ? "" : credential.device();
        return device.isEmpty() || device.equals(ofResource(jid.bareJid().toString(), jid.resource()))
                ? id
                : id + SESSION_ID_SEPARATOR + device;
    }
}
