package org.trestle.migration;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.imports.MessageElementConverter;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.ElementContent;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.Store;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;
import org.trestle.xmpp.archive.ArchivePayload;

/**
 * Writes imported messages to the archives in batches, with a few batches in flight at a time. A message whose ID is
 * already in the archive replaces the stored one.
 */
final class ArchiveImport {
    private static final int BATCH_BYTES = 128 * 1024;
    private static final int MAX_MESSAGE_BYTES = 300 * 1024;
    private static final int MAX_ID_CHARS = 128;
    private static final int MAX_IN_FLIGHT = 4;

    /** An upper bound on the size of one archive operation, not counting its strings and its message payload. */
    private static final int OPERATION_OVERHEAD_BYTES = 128;

    private final Store store;
    private final boolean dryRun;
    private final Queue<CompletionStage<Tables.Outcome>> inFlight = new ArrayDeque<>();
    private final List<StoreOperation> batch = new ArrayList<>();
    private int batchBytes;

    ArchiveImport(Store store, boolean dryRun) {
        this.store = store;
        this.dryRun = dryRun;
    }

    /**
     * Returns the operation that stores a message in an account's personal archive. Any stanza-id element that the old
     * server added for this account is removed, because this server's archive adds its own whenever the message is
     * read.
     */
    static StoreOperation.Import personal(BareJid account, String id, Instant time, Element element) {
        List<ElementContent> content = new ArrayList<>(element.content());
        content.removeIf(part -> part instanceof Element child
                && account.toString().equals(child.attribute("by"))
                && (child.name().equals("stanza-id") || child.name().equals("archived")));
        Message message = MessageElementConverter.message(
                new Element(element.namespace(), element.name(), element.attributes(), content), account);
        Jid peer = Objects.requireNonNull(message.from()).bare().equals(account) ? message.to() : message.from();
        return new StoreOperation.Import(
                new ArchiveEntry(ArchiveIdentifier.messagesOf(account.toString()), String.valueOf(peer)),
                id,
                time.toEpochMilli(),
                ArchivePayload.encode(message));
    }

    void add(StoreOperation.Import record) throws ConsoleException {
        if (record.id().isEmpty()
                || record.id().length() > MAX_ID_CHARS
                || !XmlWriter.isLegal(record.id())
                || record.time() < 0) {
            throw new IllegalArgumentException("the message's archive ID or time is not valid");
        }
        if (record.payload().length > MAX_MESSAGE_BYTES) {
            throw new IllegalArgumentException("the message is larger than " + MAX_MESSAGE_BYTES / 1024 + " KiB");
        }
        if (dryRun) {
            return;
        }
        batch.add(record);
        batchBytes += OPERATION_OVERHEAD_BYTES
                + record.payload().length
                + record.id().length()
                + record.entry().peer().length()
                + record.entry().archive().owner().length();
        if (batchBytes >= BATCH_BYTES) {
            commit();
        }
    }

    private void commit() throws ConsoleException {
        if (inFlight.size() == MAX_IN_FLIGHT) {
            Await.done(inFlight.remove(), Await.CHANGE_TIMEOUT);
        }
        StoreWrite write = store.write();
        batch.forEach(write::add);
        batch.clear();
        batchBytes = 0;
        inFlight.add(write.commit());
    }

    void finish() throws ConsoleException {
        if (!batch.isEmpty()) {
            commit();
        }
        while (!inFlight.isEmpty()) {
            Await.done(inFlight.remove(), Await.CHANGE_TIMEOUT);
        }
    }
}
