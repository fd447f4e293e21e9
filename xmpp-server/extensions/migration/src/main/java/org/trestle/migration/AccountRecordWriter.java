package org.trestle.migration;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.trestle.base.error.FailureCauses;
import org.trestle.feature.blocking.BlockListImportExport;
import org.trestle.feature.imports.ImportedPepNode;
import org.trestle.feature.imports.MessageElementConverter;
import org.trestle.feature.imports.MigratedRecordType;
import org.trestle.feature.imports.MigrationReport;
import org.trestle.feature.mam.ArchivePrefsImportExport;
import org.trestle.feature.offline.OfflineMessageImportExport;
import org.trestle.feature.pubsub.AccountPepDataAccess;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PublishedItem;
import org.trestle.feature.roster.RosterImportExport;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.Store;
import org.trestle.store.StoreException;

/** Writes records of one account, and blocks until they are committed. A record that exceeds a limit is reported and skipped. */
final class AccountRecordWriter {
    /**
     * The stores for rosters, block lists and other account data that an import writes to. All writers of one import
     * share them.
     *
     * @param refusedNodes the accounts and names of the PEP nodes that could not be created. Their items must not be
     *     published, because that would create the node with the default access model.
     */
    record Targets(
            Store store,
            RosterImportExport rosters,
            BlockListImportExport blockLists,
            OfflineMessageImportExport offline,
            ArchivePrefsImportExport preferences,
            AccountPepDataAccess content,
            Set<List<String>> refusedNodes) {}

    private final Targets targets;
    private final MigrationReport report;
    private final BareJid account;
    private final ImportedRecordTracker ledger;
    private final Map<MigratedRecordType, List<AccountRecord>> records = new EnumMap<>(MigratedRecordType.class);

    AccountRecordWriter(Targets targets, MigrationReport report, BareJid account, List<AccountRecord> all)
            throws ConsoleException {
        this.targets = targets;
        this.report = report;
        this.account = account;
        this.ledger = new ImportedRecordTracker(targets.store(), account);
        for (AccountRecord record : all) {
            if (ledger.contains(record)) {
                report.alreadyPresent();
            } else {
                records.computeIfAbsent(record.kind(), kind -> new ArrayList<>())
                        .add(record);
            }
        }
    }

    /** Adds the records to the import's counts without writing them, for a dry run. */
    void count() {
        records.forEach((kind, ofKind) -> report.add(kind, ofKind.size()));
    }

    /**
     * Writes all records of the account. The vCard and the legacy bookmarks are converted to PEP nodes, so they are
     * written first; imported PEP nodes then overwrite the converted data.
     */
    void write() throws ConsoleException {
        writeRoster();
        List<AccountRecord> blocked = of(MigratedRecordType.BLOCKED_ADDRESSES);
        if (!blocked.isEmpty()) {
            Set<Jid> jids = new LinkedHashSet<>();
            blocked.forEach(record -> jids.add(Jid.of(record.id())));
            store("the block list", blocked, targets.blockLists().block(account, jids));
        }
        writeEach(
                MigratedRecordType.VCARDS,
                "the vCard",
                record -> targets.content().setVCard(account, record.content()));
        writeEach(
                MigratedRecordType.PRIVATE_XML,
                "a private XML element",
                record -> targets.content().putPrivateXml(account, record.content()));
        writeNodes();
        writeEach(
                MigratedRecordType.ARCHIVE_PREFERENCES,
                "the archive preferences",
                record -> targets.preferences().put(account, record.content()));
        writeEach(
                MigratedRecordType.OFFLINE_MESSAGES,
                "an offline message",
                record -> targets.offline()
                        .add(account, MessageElementConverter.message(record.content(), account), record.time()));
        ledger.save();
    }

    private List<AccountRecord> of(MigratedRecordType... kinds) {
        return Arrays.stream(kinds)
                .flatMap(kind -> records.getOrDefault(kind, List.of()).stream())
                .toList();
    }

    private void writeEach(MigratedRecordType kind, String what, Function<AccountRecord, CompletionStage<?>> write)
            throws ConsoleException {
        for (AccountRecord record : of(kind)) {
            store(what, List.of(record), write.apply(record));
        }
    }

    private void writeRoster() throws ConsoleException {
        List<AccountRecord> entries = of(MigratedRecordType.CONTACTS, MigratedRecordType.SUBSCRIPTION_REQUESTS);
        if (entries.isEmpty()) {
            return;
        }
        CompletionStage<Map<Element, String>> merged = targets.rosters()
                .merge(account, entries.stream().map(AccountRecord::content).toList());
        if (!succeeds("the roster", merged)) {
            return;
        }
        Map<Element, String> refused = merged.toCompletableFuture().join();
        for (AccountRecord entry : entries) {
            String reason = refused.get(entry.content());
            if (reason == null) {
                imported(entry);
            } else {
                report.skipped(
                        "the contact "
                                + entry.content()
                                        .attribute(entry.kind() == MigratedRecordType.CONTACTS ? "jid" : "from")
                                + " of " + account,
                        reason);
            }
        }
    }

    private void writeNodes() throws ConsoleException {
        Map<String, List<AccountRecord>> byNode = new LinkedHashMap<>();
        for (AccountRecord record : of(MigratedRecordType.PEP_NODES, MigratedRecordType.PEP_ITEMS)) {
            byNode.computeIfAbsent(Objects.requireNonNull(record.node()).name(), name -> new ArrayList<>())
                    .add(record);
        }
        for (Map.Entry<String, List<AccountRecord>> node : byNode.entrySet()) {
            List<PublishedItem> items = node.getValue().stream()
                    .filter(record -> record.kind() == MigratedRecordType.PEP_ITEMS)
                    .map(record -> new PublishedItem(record.id(), account, 0, record.content()))
                    .toList();
            AccountRecord first = node.getValue().get(0);
            String what = "the PEP node " + node.getKey();
            List<String> key = List.of(account.toString(), node.getKey());
            if (first.kind() == MigratedRecordType.PEP_NODES) {
                if (!store(what, node.getValue(), putNode(first, items))) {
                    targets.refusedNodes().add(key);
                }
            } else if (targets.refusedNodes().contains(key)) {
                report.skipped("items of " + what + " of " + account, "the node was not imported");
            } else {
                store(what, node.getValue(), targets.content().putItems(account, node.getKey(), items));
            }
        }
    }

    private CompletionStage<Void> putNode(AccountRecord record, List<PublishedItem> items) {
        ImportedPepNode node = Objects.requireNonNull(record.node());
        Map<Jid, PubSubAffiliation> affiliations = new LinkedHashMap<>();
        node.affiliations()
                .forEach((jid, name) -> affiliations.put(
                        Jid.of(jid).bare(),
                        Objects.requireNonNullElse(PubSubAffiliation.parse(name), PubSubAffiliation.NONE)));
        Set<Jid> subscribers = node.subscribers().stream().map(Jid::of).collect(Collectors.toSet());
        return targets.content()
                .putNode(account, node.name(), DataForm.read(record.content()), affiliations, subscribers, items);
    }

    private boolean store(String what, List<AccountRecord> written, CompletionStage<?> stage) throws ConsoleException {
        boolean stored = succeeds(what, stage);
        if (stored) {
            written.forEach(this::imported);
        }
        return stored;
    }

    private void imported(AccountRecord record) {
        ledger.add(record);
        report.add(record.kind(), 1);
    }

    /**
     * Waits for a write, and returns whether it succeeded. Data that the server rejects is reported as skipped, whereas
     * a cluster failure aborts the import with an exception.
     */
    private boolean succeeds(String what, CompletionStage<?> stage) throws ConsoleException {
        String refusal = Await.done(
                stage.handle((done, failed) -> failed == null ? "" : refusal(FailureCauses.cause(failed))),
                Await.CHANGE_TIMEOUT);
        if (!refusal.isEmpty()) {
            report.skipped(what + " of " + account, refusal);
        }
        return refusal.isEmpty();
    }

    private static String refusal(Throwable failure) {
        boolean refused = failure instanceof StanzaErrorException error
                ? error.error().type() != StanzaError.Type.WAIT
                : failure instanceof StoreException store && store.reason() == StoreException.Reason.QUOTA;
        if (!refused) {
            throw new CompletionException(failure);
        }
        return String.valueOf(failure.getMessage());
    }
}
