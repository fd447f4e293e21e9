package org.trestle.xmpp.feature.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.trestle.xmpp.feature.calls.SpaceFixture.await;
import static org.trestle.xmpp.feature.calls.space.SpaceField.CALL_ID;
import static org.trestle.xmpp.feature.calls.space.SpaceField.NAME;
import static org.trestle.xmpp.feature.calls.space.SpaceField.OWNER_JID;
import static org.trestle.xmpp.feature.calls.space.SpaceField.PASSCODE;
import static org.trestle.xmpp.feature.calls.space.SpaceField.SECONDARY_URI;
import static org.trestle.xmpp.feature.calls.space.SpaceField.SECRET;
import static org.trestle.xmpp.feature.calls.space.SpaceField.URI;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.trestle.auth.ErrorCategory;
import org.trestle.node.backup.TestBackup;
import org.trestle.xmpp.feature.calls.space.GuestPolicy;
import org.trestle.xmpp.feature.calls.space.Space;
import org.trestle.xmpp.feature.calls.space.SpaceException;
import org.trestle.xmpp.feature.calls.space.SpaceField;
import org.trestle.xmpp.feature.calls.space.SpaceStore.Generate;

final class SpaceStoreTest {
    private final SpaceFixture cluster = new SpaceFixture();

    private SpaceException refusal(Map<SpaceField, String> values) {
        return assertInstanceOf(
                SpaceException.class,
                assertThrows(CompletionException.class, () -> cluster.add(values))
                        .getCause());
    }

    @Test
    void callIdsAndUrisAreUniqueUntilTheyAreReleased() {
        Space first = cluster.add(Map.of(CALL_ID, "1000", URI, "sales", SECONDARY_URI, "1000"));
        assertEquals("callId", refusal(Map.of(CALL_ID, "1 000")).field());
        assertEquals(
                ErrorCategory.CONFLICT, refusal(Map.of(SECONDARY_URI, "Sales")).category());

        await(cluster.spaces.change(first.id(), Map.of(CALL_ID, "2000"), Generate.NOTHING));
        Space second = cluster.add(Map.of(CALL_ID, "1000"));
        assertEquals(second, cluster.spaces.findByCallId("１٠۰0"));

        await(cluster.spaces.delete(first.id()));
        assertNull(cluster.spaces.findByUri("sales"));
        assertEquals("sales", cluster.add(Map.of(URI, "sales", CALL_ID, "2000")).get(URI));
    }

    @Test
    void invalidValuesAreRefusedAndNameTheirField() {
        Map.of(
                        NAME, "line\nbreak",
                        CALL_ID, "..",
                        URI, "sales@example.com",
                        PASSCODE, "\uffff",
                        SECRET, "short",
                        OWNER_JID, "nobody@example.com")
                .forEach((field, value) -> assertEquals(
                        field.apiName(), refusal(Map.of(field, value)).field()));
        assertEquals(List.of(), cluster.spaces.list());
    }

    @Test
    void theLinkSecretChangesOnlyOnRequest() {
        Space space = cluster.add(Map.of());
        Space renamed = await(cluster.spaces.change(space.id(), Map.of(NAME, "Sales"), Generate.NOTHING));
        assertEquals(space.get(SECRET), renamed.get(SECRET));
        Space regenerated = await(cluster.spaces.change(space.id(), Map.of(), new Generate(false, true)));
        assertNotEquals(space.get(SECRET), regenerated.get(SECRET));
    }

    @Test
    void aBackupHasSpacesAndThePolicyButNoCalls() throws Exception {
        Space space = cluster.add(Map.of(CALL_ID, "1000", PASSCODE, "2468"));
        await(cluster.policy.change(Map.of(GuestPolicy.URL, "https://join.example.com")));
        cluster.connectHost("cb1");
        await(cluster.calls.start(space.id()));
        TestBackup backup = new TestBackup(cluster.tables());

        SpaceFixture restored = new SpaceFixture();
        backup.apply(restored.tables(), false);

        assertEquals(space, restored.spaces.findByCallId("1000"));
        assertEquals("https://join.example.com", restored.policy.get().url());
        assertEquals(List.of(), restored.calls.list());
    }
}
