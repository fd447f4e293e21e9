package org.trestle.xmpp.placement;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.lease.Lease;

/**
 * Which instance of a pool has a call. It is the call's own lease: the handover treats each change of the owner like a takeover.
 *
 * @param term identifies this period of ownership; it is the owner's session, with a suffix if that has owned the call before
 * @param formers the latest earlier owners, newest first, each with its term in place of its session
 * @param changed when the state has begun
 */
public record CallPlacement(
        Jid call,
        Lease.Instance instance,
        String term,
        Instant since,
        List<Lease.Ending> formers,
        State state,
        Instant changed) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The name of a link, with which a session's ID ends, cannot contain this character. */
    private static final char TERM_SEPARATOR = '~';

    /** Rows store these names. */
    public enum State {
        /** A guest has been admitted, and has not joined yet. */
        RESERVED,
        RUNNING,
        /** The call had no participant when it was last counted. A join must commit {@link #RUNNING} before it is sent. */
        IDLE,
        /** The owner finishes the stanzas that it has, because the call is about to move. New ones wait. */
        MOVING
    }

    public CallPlacement {
        since = since.truncatedTo(ChronoUnit.MILLIS); // A placement must equal its stored form.
        changed = changed.truncatedTo(ChronoUnit.MILLIS);
        formers = List.copyOf(formers);
    }

    public static CallPlacement on(Lease.Holder owner, Jid call, State state, Instant now) {
        return new CallPlacement(call, owner.instance(), owner.session(), now, List.of(), state, now);
    }

    /** Returns the session of a term, or of an ID that ends with a term. */
    public static String withoutRepetition(String term) {
        int separator = term.indexOf(TERM_SEPARATOR);
        return separator < 0 ? term : term.substring(0, separator);
    }

    /** Returns the name of the owner. */
    public String owner() {
        return instance.name();
    }

    /** Returns the session of the owner. */
    public String session() {
        return withoutRepetition(term);
    }

    /** Returns the latest term in which a session has owned the call, or else the one that it would get first. */
    public String termOf(String session) {
        return terms().filter(each -> withoutRepetition(each).equals(session))
                .findFirst()
                .orElse(session);
    }

    private Stream<String> terms() {
        return Stream.concat(Stream.of(term), formers.stream().map(Lease.Ending::session));
    }

    public CallPlacement in(State next, Instant now) {
        return new CallPlacement(call, instance, term, since, formers, next, now);
    }

    /**
     * Passes the call on. A session that gets it back has a new term, so that it is treated like any other successor.
     *
     * @param ownersLease the lease of the present owner's instance
     */
    public CallPlacement passedTo(Lease.Holder successor, Lease ownersLease, Instant now) {
        String session = successor.session();
        boolean isRepeated = terms().anyMatch(each -> withoutRepetition(each).equals(session));
        String next = isRepeated ? session + TERM_SEPARATOR + now.toEpochMilli() : session;
        Lease vacated = asLease(ownersLease).vacated(Lease.Cause.SWITCHED, now, "");
        return new CallPlacement(call, successor.instance(), next, now, vacated.history(), State.RUNNING, now);
    }

    /**
     * Returns the owners in the form of a lease, which is vacant if the present one has lost its own.
     *
     * @param ownersLease the lease of the present owner's instance
     */
    public Lease asLease(Lease ownersLease) {
        Lease.Holder holder = ownersLease.holder();
        if (holder != null && ownersLease.isHeldBy(session())) {
            Lease.Holder owner =
                    new Lease.Holder(instance, holder.link(), term, since, 0, holder.isOverdue(), holder.program());
            return new Lease(owner, "", List.of(), formers, ownersLease.pairing());
        }
        Lease.Ending known = ownersLease.endingOf(session());
        Lease.Ending ending = known == null
                ? new Lease.Ending(instance, term, since, Lease.Cause.UNREACHABLE)
                : new Lease.Ending(instance, term, known.time(), known.cause());
        Stream<Lease.Ending> history = Stream.concat(Stream.of(ending), formers.stream());
        return new Lease(null, "", List.of(), history.limit(Lease.MAX_HISTORY).toList(), ownersLease.pairing());
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            instance.write(out);
            out.writeUTF(term);
            out.writeLong(since.toEpochMilli());
            out.writeByte(formers.size());
            for (Lease.Ending former : formers) {
                former.write(out);
            }
            out.writeUTF(state.name());
            out.writeLong(changed.toEpochMilli());
        });
    }

    static CallPlacement decode(Jid call, byte[] row) {
        return FORMAT.read(row, in -> {
            Lease.Instance instance = Lease.Instance.read(in);
            String term = in.readUTF();
            Instant since = Instant.ofEpochMilli(in.readLong());
            List<Lease.Ending> formers = new ArrayList<>();
            for (int left = in.readUnsignedByte(); left > 0; left--) {
                formers.add(Lease.Ending.read(in));
            }
            State state = State.valueOf(in.readUTF());
            return new CallPlacement(call, instance, term, since, formers, state, Instant.ofEpochMilli(in.readLong()));
        });
    }
}
