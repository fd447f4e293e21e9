package org.trestle.xmpp.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.stanza.StanzaError;

/** No instance is an outlier if all fail alike, but the pool must not look healthy then. */
@Tag("slow")
@Tag("selection")
final class PoolOutageTest extends PoolFixture {
    PoolOutageTest() throws Exception {}

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void refusalsButNotSilenceAreAnOutageUntilACallSucceeds(boolean isAnswered) throws Exception {
        startPool("a");
        Instance only = instances.get(0);
        only.refusal = StanzaError.Condition.SERVICE_UNAVAILABLE;
        only.answers = isAnswered;
        for (int i = 0; i < 3; i++) {
            assertNull(PoolOutage.of(pools, BRIDGE));
            join(user("caller" + i), "call" + i);
            pass(4);
        }
        assertEquals(isAnswered ? PoolOutage.ALL_REFUSING : null, PoolOutage.of(pools, BRIDGE));
        only.refusal = null;
        only.answers = true;
        join(user("late"), "late");
        assertNull(PoolOutage.of(pools, BRIDGE));
    }

    @Test
    void anEarlierJingleCallDoesNotHideRefusedJoins() throws Exception {
        startPool("a");
        user("ann").send(jingle(null, call("n"), "session-initiate"));
        join(user("ben"), "served");
        instances.get(0).refusal = StanzaError.Condition.SERVICE_UNAVAILABLE;
        for (int i = 0; i < 3; i++) {
            join(user("caller" + i), "call" + i);
        }
        assertEquals(PoolOutage.ALL_REFUSING, PoolOutage.of(pools, BRIDGE));
    }

    @Test
    void aFullShareOfTheStateIsAnOutage() throws Exception {
        startPool("a");
        join(user("ann"), "call");
        shrinkState(1024);
        assertEquals(PoolOutage.STATE_FULL, PoolOutage.of(pools, BRIDGE));
    }
}
