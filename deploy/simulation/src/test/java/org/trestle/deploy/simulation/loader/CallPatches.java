package org.trestle.deploy.simulation.loader;

import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;

/** The {@link Defect}s that change one value inside a method of the server. A class that lacks a listed call fails to load. */
public final class CallPatches {
    /**
     * @param type the simple name of the class
     * @param method the name of the method, or that of its lambda expressions without their numbers
     * @param callee the name of the called method
     * @param isResult whether the call's result is changed, and not its last argument
     * @param change receives the calling object, which is null in a static method, and the value
     */
    record Patch(
            Defect defect,
            String type,
            String method,
            String callee,
            boolean isResult,
            BinaryOperator<Object> change) {}

    private static final List<Patch> ALL = List.of(
            result(Defect.REPLICA_FORGETS_SENDERS, "SessionReplica", "readStanza", "isEmpty", true),
            result(Defect.BROKEN_LINK_DROPS_STANDBY, "BrokenLinkHandler", "lambda$isFaultOfStandby", "contains", false),
            new Patch(
                    Defect.POOL_PLACES_TWICE,
                    "CallPlacementStore",
                    "replace",
                    "commit",
                    false,
                    (store, change) -> new Change(((Change) change)
                            .ops().stream()
                                    .map(op -> new Change.Op(op.table(), op.key(), op.value(), op.delete(), Change.ANY))
                                    .toList())),
            result(Defect.QUEUE_SWITCHES_EARLY, "ComponentQueue", "sendNext", "isTransferTo", true),
            result(Defect.MOVE_FORGETS_DIRECTED_PRESENCE, "SessionReplicaConverter", "restore", "directed", Set.of()),
            new Patch(
                    Defect.NO_COMMIT_CHAIN,
                    "CommitChain",
                    "requiring",
                    "of",
                    true,
                    (none, predecessor) -> Stream.empty()),
            new Patch(
                    Defect.FILTER_MOVES_NEWEST_BLOCK,
                    "DuplicateFilter",
                    "read",
                    "toArray",
                    true,
                    (none, blocks) -> newestOf((long[]) blocks)),
            new Patch(
                    Defect.PRESENCE_NOT_REPLAYED,
                    "PresenceBroadcaster",
                    "moved",
                    "sequenceBefore",
                    true,
                    (broadcaster, sequence) -> field(field(broadcaster, "cache"), "sequence")),
            new Patch(
                    Defect.PRESENCE_NEVER_ENDS,
                    "PresenceBroadcaster",
                    "end",
                    "distribute",
                    false,
                    (broadcaster, subscribers) -> List.of()),
            new Patch(
                    Defect.CONNECTOR_RENUMBERS,
                    "StanzaResendBuffer",
                    "write",
                    "accept",
                    false,
                    (none, stanza) -> isPlaceholder((byte[]) stanza) ? new byte[] {' '} : stanza),
            new Patch(
                    Defect.CONNECTOR_FORGETS_EARLY,
                    "ComponentLink",
                    "handleAck",
                    "onAcknowledged",
                    false,
                    (link, count) -> addedTo(field(link, "output"))));

    private CallPatches() {}

    private static Patch result(Defect defect, String type, String method, String callee, Object value) {
        return new Patch(defect, type, method, callee, true, (caller, original) -> value);
    }

    private static long[] newestOf(long[] blocks) {
        return new long[] {blocks[blocks.length - 1]};
    }

    private static boolean isPlaceholder(byte[] stanza) {
        return new String(stanza, StandardCharsets.UTF_8).contains("id='answered'");
    }

    private static long addedTo(Object resendBuffer) {
        return (long) field(resendBuffer, "acknowledged")
                + ((Collection<?>) field(resendBuffer, "unacknowledged")).size();
    }

    /** Reads a field of any visibility. */
    public static Object field(Object owner, String name) {
        try {
            Field field = Stream.<Class<?>>iterate(owner.getClass(), Objects::nonNull, Class::getSuperclass)
                    .flatMap(type -> Stream.of(type.getDeclaredFields()))
                    .filter(each -> each.getName().equals(name))
                    .findFirst()
                    .orElseThrow(NoSuchFieldException::new);
            field.setAccessible(true);
            return field.get(owner);
        } catch (ReflectiveOperationException changed) {
            throw new AssertionError("the field " + name + " is gone; update the patch that reads it", changed);
        }
    }

    static List<Patch> of(String type) {
        return ALL.stream().filter(patch -> patch.type.equals(type)).toList();
    }

    static int number(Patch patch) {
        return ALL.indexOf(patch);
    }

    /** Returns the value with which the patched method continues. */
    public static Object apply(Object value, int number, @Nullable Object caller) {
        Patch patch = ALL.get(number);
        return Patches.isInjected(patch.defect) ? patch.change.apply(caller, value) : value;
    }
}
