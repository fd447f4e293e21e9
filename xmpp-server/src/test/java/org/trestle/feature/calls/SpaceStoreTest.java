package org.trestle.feature.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.trestle.feature.calls.SpaceFixture.await;
import static org.trestle.feature.calls.space.MeetingSpaceField.CALL_ID;
import static org.trestle.feature.calls.space.MeetingSpaceField.NAME;
import static org.trestle.feature.calls.space.MeetingSpaceField.OWNER_JID;
import static org.trestle.feature.calls.space.MeetingSpaceField.PASSCODE;
import static org.trestle.feature.calls.space.MeetingSpaceField.SECONDARY_URI;
import static org.trestle.feature.calls.space.MeetingSpaceField.SECRET;
import static org.trestle.feature.calls.space.MeetingSpaceField.URI;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.error.ErrorCategory;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceException;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore.Generate;
import org.trestle.operations.backup.TestBackup;

final class SpaceStoreTest {
    private final SpaceFixture cluster = new SpaceFixture();

    private MeetingSpaceException refusal(Map<MeetingSpaceField, String> values) {
        return assertInstanceOf(
                MeetingSpaceException.class,
                assertThrows(CompletionException.class, () -> cluster.add(values))
                        .getCause());
    }

    @Test
    void callIdsAndUrisAreUniqueUntilTheyAreReleased() {
        MeetingSpace first = cluster.add(Map.of(CALL_ID, "1000", URI, "sales", SECONDARY_URI, "1000"));
        assertEquals("callId", refusal(Map.of(CALL_ID, "1 000")).field());
        assertEquals(
                ErrorCategory.CONFLICT, refusal(Map.of(SECONDARY_URI, "Sales")).category());

        await(cluster.spaces.change(first.id(), Map.of(CALL_ID, "2000"), Generate.NOTHING));
        MeetingSpace second = cluster.add(Map.of(CALL_ID, "1000"));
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
        MeetingSpace space = cluster.add(Map.of());
        MeetingSpace renamed = await(cluster.spaces.change(space.id(), Map.of(NAME, "Sales"), Generate.NOTHING));
        assertEquals(space.get(SECRET), renamed.get(SECRET));
        MeetingSpace regenerated = await(cluster.spaces.change(space.id(), Map.of(), new Generate(false, true)));
        assertNotEquals(space.get(SECRET), regenerated.get(SECRET));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aBackupHasSpacesAndThePolicyButNoCalls() throws Exception {
        MeetingSpace space = cluster.add(Map.of(CALL_ID, "1000", PASSCODE, "2468"));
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
