package org.trestle.migration.source;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.function.Supplier;
import org.trestle.feature.imports.ImportMemory;
import org.trestle.feature.imports.ImportedAccount;
import org.trestle.feature.imports.ImportedGroup;
import org.trestle.feature.imports.ImportedPepNode;
import org.trestle.feature.imports.ImportedRoom;
import org.trestle.feature.imports.ImportedRoomMessage;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Receives the data that is imported from another server. Data is passed as XEP-0227 elements wherever that format
 * defines them. A method throws {@link IllegalArgumentException} for a value that cannot be imported; {@link #attempt}
 * reports such a value and continues.
 */
public interface ImportSink {

    /** Imports one record of the input. */
    @FunctionalInterface
    interface Step {
        void run() throws ConsoleException;
    }

    /** Returns the limit to which a source must charge whatever it keeps beyond the current record. */
    ImportMemory memory();

    void account(ImportedAccount account) throws ConsoleException;

    /** Receives a group. It must be called after its members have been passed to {@link #account}, in the second pass. */
    void group(ImportedGroup group) throws ConsoleException;

    void room(ImportedRoom room) throws ConsoleException;

    /** Receives an {@code item} of a roster (RFC 6121 2.1.2). An item without a subscription only adds groups to a known contact. */
    void contact(BareJid account, Element item) throws ConsoleException;

    /** Receives the {@code presence} element of a subscription request that the account has not answered. */
    void subscriptionRequest(BareJid account, Element presence) throws ConsoleException;

    void blocked(BareJid account, Jid jid) throws ConsoleException;

    /** Receives the vCard of an account or a room. */
    void vCard(BareJid owner, Element vCard) throws ConsoleException;

    void privateXml(BareJid account, Element element) throws ConsoleException;

    /**
     * Receives a PEP node. It must be called before the node's items are passed, and after the account's vCard and
     * private XML. These two are converted to PEP nodes, so they would otherwise overwrite the avatar, the vCard4 and
     * the bookmarks.
     */
    void pepNode(BareJid account, ImportedPepNode node) throws ConsoleException;

    void pepItem(BareJid account, String node, String id, Element payload) throws ConsoleException;

    /** Receives the {@code prefs} element of XEP-0441. */
    void archivePreferences(BareJid account, Element preferences) throws ConsoleException;

    void archivedMessage(BareJid account, String id, Instant time, Element message) throws ConsoleException;

    void offlineMessage(BareJid account, Instant time, Element message) throws ConsoleException;

    void roomMessage(BareJid room, ImportedRoomMessage message) throws ConsoleException;

    /** Reports something that is not imported, with its owner or its position in the input. */
    void skipped(String what, String reason);

    /** Reports a field that is not imported. All records of one kind that have this field share one line of the report. */
    void skippedField(String kind, String field, Supplier<String> position);

    /** Names data that only the former server needs, such as an index. The name must not come from the input. */
    void leftOut(String kind, String name);

    /** Runs a step that converts a record, and then reports each of the record's fields that the step has not read. */
    default void consume(String kind, Supplier<String> position, TrackedInput record, Step step)
            throws ConsoleException {
        attempt(position, () -> {
            step.run();
            record.listUnread(field -> skippedField(kind, field, position), field -> leftOut(kind, field));
        });
    }

    /** Runs a step, and reports its record as skipped if the record is invalid. */
    default void attempt(Supplier<String> what, Step step) throws ConsoleException {
        try {
            step.run();
        } catch (IllegalArgumentException | DateTimeException invalid) {
            skipped(what.get(), String.valueOf(invalid.getMessage()));
        }
    }
}
