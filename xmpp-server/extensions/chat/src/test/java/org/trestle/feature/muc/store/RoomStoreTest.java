package org.trestle.feature.muc.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.protocol.jid.BareJid;

final class RoomStoreTest {
    private static final BareJid ROOM = BareJid.of("talk@conference.trestle.test");

    private final Tables tables = new LocalTables();
    private final RoomStore store = new RoomStore(tables, unused(), new SimpleMeterRegistry());

    private static Timers unused() {
        return (Timers) Proxy.newProxyInstance(
                Timers.class.getClassLoader(), new Class<?>[] {Timers.class}, (timers, method, arguments) -> {
                    throw new AssertionError(method);
                });
    }

    private boolean applied(Consumer<Change.Builder> edit) {
        Change.Builder change = Change.of();
        edit.accept(change);
        return tables.commit(change.build()).toCompletableFuture().join().applied();
    }

    @Test
    void staleChangeDoesNotUndoABan() {
        store.follow((live, row) -> {});
        Room founded =
                new Room(RoomConfig.DEFAULT, RoomPrivacySettings.DEFAULT, Map.of(), false, "salt", null, Change.ABSENT);
        assertTrue(applied(change -> store.put(change, store.at(ROOM), founded)));
        LiveRoom live = store.at(ROOM);
        Room read = Objects.requireNonNull(live.room());
        assertTrue(applied(change -> store.put(change, live, read.with("eve@trestle.test", Affiliation.OUTCAST))));

        assertFalse(applied(change -> store.put(change, live, read.with(RoomConfig.MEETING))));
        assertFalse(applied(change -> store.put(change, live, founded)));
        assertFalse(applied(change -> store.delete(change, live, read)));
    }

    @Test
    void cachedOccupantIdFollowsSenderAndRoom() {
        LiveRoom live = store.at(ROOM);
        for (String salt : List.of("first", "founded anew")) {
            Room room = new Room(
                    RoomConfig.DEFAULT, RoomPrivacySettings.DEFAULT, Map.of(), false, salt, null, Change.ABSENT);
            for (String name : List.of("alice", "alice", "bob", "alice")) {
                for (long identity : new long[] {AccountIdentity.NONE, 7, AccountIdentity.NONE}) {
                    Occupant who = new Occupant(
                            name,
                            true,
                            BareJid.of(name + "@trestle.test"),
                            "s",
                            Role.PARTICIPANT,
                            new byte[0],
                            0,
                            identity);
                    assertEquals(room.occupantId(who), live.occupantId(room, who));
                }
            }
        }
    }

    @Test
    void decodesARowWithoutPrivacySettings() {
        byte[] row = new VersionedEncoding(1).write(out -> {
            RoomConfig.DEFAULT.write(out);
            out.writeBoolean(false);
            out.writeUTF("salt");
            out.writeInt(0);
            out.writeBoolean(false);
        });
        Room room = Room.decode(new Row(RoomStore.ROOMS, ROOM.toString(), row, 1));
        assertEquals(RoomPrivacySettings.DEFAULT, room.privacy());
        assertEquals(row.length, Arrays.mismatch(row, room.encode()));
    }
}
