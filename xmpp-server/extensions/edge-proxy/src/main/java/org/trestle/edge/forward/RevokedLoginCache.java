package org.trestle.edge.forward;

import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import org.trestle.base.budget.BoundedMap;
import org.trestle.edge.protocol.ControlMessage.CheckLogins;
import org.trestle.turn.credentials.RevokedLogins;
import org.trestle.turn.credentials.TimeLimitedUsername;

/**
 * The logins that the edge's relay refuses. The edge knows no accounts, so it asks the nodes about the encrypted logins
 * in its clients' usernames. A login counts as valid until a node says otherwise. Thread-safe.
 */
public final class RevokedLoginCache implements RevokedLogins {
    private static final int MAX_REVOKED = 10_000;
    private static final int MAX_ALLOCATED = 65_536;

    private final Object lock = new Object();
    private final Set<String> revoked = Collections.newSetFromMap(BoundedMap.fifo(MAX_REVOKED));

    /** The logins of open allocations that await their next check. */
    private final Set<String> allocated = Collections.newSetFromMap(BoundedMap.fifo(MAX_ALLOCATED));

    /** The logins of recent requests. Any client can invent these, so they never displace those of allocations. */
    private final Set<String> presented = Collections.newSetFromMap(BoundedMap.fifo(CheckLogins.MAX_LOGINS));

    @Override
    public boolean contains(TimeLimitedUsername username) {
        return lookUp(username.login(), presented);
    }

    @Override
    public boolean containsAllocated(TimeLimitedUsername username) {
        return lookUp(username.login(), allocated);
    }

    private boolean lookUp(String login, Set<String> unchecked) {
        // No node issues such a login, and it could make the next check exceed the size of a frame.
        if (login.length() > CheckLogins.MAX_LOGIN_CHARS || !login.chars().allMatch(c -> c > ' ' && c <= '~')) {
            return true;
        }
        synchronized (lock) {
            unchecked.add(login);
            return revoked.contains(login);
        }
    }

    /** Removes and returns the logins that have waited longest for a check, each with whether it counts as revoked. */
    Map<String, Boolean> nextCheck() {
        Map<String, Boolean> check = new HashMap<>();
        synchronized (lock) {
            moveTo(check, allocated);
            moveTo(check, presented);
        }
        return check;
    }

    private void moveTo(Map<String, Boolean> check, Set<String> unchecked) {
        Iterator<String> logins = unchecked.iterator();
        while (logins.hasNext() && check.size() < CheckLogins.MAX_LOGINS) {
            String login = logins.next();
            logins.remove();
            check.put(login, revoked.contains(login));
        }
    }

    /** Applies a node's answer. A login can become valid again, as when the suspension of its account ends. */
    void correct(Map<String, Boolean> corrections) {
        synchronized (lock) {
            corrections.forEach((login, isRevoked) -> {
                if (isRevoked) {
                    revoked.add(login);
                } else {
                    revoked.remove(login);
                }
            });
        }
    }
}
