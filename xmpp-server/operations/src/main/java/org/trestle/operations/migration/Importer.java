package org.trestle.operations.migration;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountImportExport;
import org.trestle.auth.scram.ScramKey;
import org.trestle.feature.pubsub.model.PubSubLimits;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.operations.migration.source.ImportSink;
import org.trestle.operations.migration.source.ImportSource;
import org.trestle.operations.migration.source.ImportedPepNode;
import org.trestle.operations.migration.source.ImportedRoom;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Validates the data that an {@link ImportSource} reads, and writes it to the cluster. It runs on the command's thread,
 * so waiting for commits applies backpressure to the reading.
 */
final class Importer implements ImportSink, AutoCloseable {
    /**
     * The PEP node options that are imported, chiefly those for access control and item retention. Other options get
     * their default values, because their spelling varies too much between servers.
     */
    private static final Set<String> NODE_OPTIONS = Set.of(
            "pubsub#access_model",
            "pubsub#publish_model",
            "pubsub#max_items",
            "pubsub#persist_items",
            "pubsub#roster_groups_allowed",
            "pubsub#send_last_published_item",
            "pubsub#notify_delete",
            "pubsub#notify_retract",
            "pubsub#title");

    /** ejabberd records the ban of an account in that account's private XML. */
    private static final String EJABBERD_BAN = "jabber:ejabberd:banned";

    private final MigrationDependencies services;
    private final MigrationReport report;
    private final boolean dryRun;
    private final Set<String> domains;
    private final AccountImportExport credentials;
    private final RoomImport rooms;
    private final ArchiveImport archives;
    private final AccountRecordBuffer records;
    private final List<AccountImportExport.Entry> newAccounts = new ArrayList<>();

    /** The accounts that a dry run would have created. */
    private final Set<String> previewed = new HashSet<>();

    /**
     * The unknown accounts and rooms whose data has already been reported as skipped, so that each is reported only
     * once.
     */
    private final Set<BareJid> unknownOwners = new HashSet<>();

    Importer(MigrationDependencies services, MigrationReport report, boolean dryRun) {
        this.services = services;
        this.report = report;
        this.dryRun = dryRun;
        this.domains = Set.copyOf(services.settings().domainNames());
        this.credentials = services.credentials();
        this.rooms = new RoomImport(services, report, dryRun);
        this.archives = new ArchiveImport(services.store(), dryRun);
        this.records = new AccountRecordBuffer(services, report, dryRun);
    }

    void run(ImportSource source) throws IOException, ConsoleException {
        source.readOwners(this);
        createAccounts();
        source.readData(this);
        records.flush();
        archives.finish();
        Await.appliedEverywhere(services.cluster());
    }

    @Override
    public void attempt(Supplier<String> what, Step step) throws ConsoleException {
        ImportSink.super.attempt(what, step);
        report.progress();
    }

    @Override
    public void account(BareJid account, @Nullable String password, List<ScramKey> keys) throws ConsoleException {
        if (!domains.contains(account.domain())) {
            unknownOwners.add(account);
            skipped(
                    account + " and its data",
                    "this cluster does not serve " + account.domain()
                            + "; add it with \"xmpp domain\" or \"xmpp multi_domain add\" first");
            return;
        }
        newAccounts.add(new AccountImportExport.Entry(
                account.toString(), password == null || password.isEmpty() ? null : password, keys));
        if (newAccounts.size() == AccountImportExport.MAX_BATCH_ACCOUNTS) {
            createAccounts();
        }
    }

    private void createAccounts() throws ConsoleException {
        List<AccountImportExport.Entry> entries = List.copyOf(newAccounts);
        newAccounts.clear();
        List<AccountImportExport.Result> results = dryRun || entries.isEmpty()
                ? entries.stream().map(credentials::preview).toList()
                : Await.done(credentials.create(entries), Await.CHANGE_TIMEOUT);
        for (int i = 0; i < results.size(); i++) {
            AccountImportExport.Result result = results.get(i);
            if (result.outcome() == AccountImportExport.Outcome.REFUSED) {
                skipped(result.jid(), result.reason());
            } else if (result.outcome() == AccountImportExport.Outcome.EXISTS
                    || (dryRun && !previewed.add(result.jid()))) {
                report.alreadyPresent();
            } else {
                report.add(MigratedRecordType.ACCOUNTS, 1);
                if (entries.get(i).password() == null && entries.get(i).keys().isEmpty()) {
                    skipped("the password of " + result.jid(), "the input has none; set one with \"xmpp user passwd\"");
                }
            }
        }
    }

    private boolean exists(BareJid account) {
        return isKnown(
                account, services.accounts().exists(account.toString()) || previewed.contains(account.toString()));
    }

    private boolean isKnown(BareJid owner, boolean known) {
        if (!known && unknownOwners.add(owner)) {
            skipped("the data of " + owner, "no such account or room was imported");
        }
        return known;
    }

    private void add(BareJid account, MigratedRecordType kind, Element content) throws ConsoleException {
        add(account, kind, content, null, "");
    }

    private void add(
            BareJid account, MigratedRecordType kind, Element content, @Nullable ImportedPepNode node, String id)
            throws ConsoleException {
        if (!XmlWriter.isLegal(id) || (node != null && !XmlWriter.isLegal(node.name()))) {
            throw new IllegalArgumentException("a name has a control character");
        }
        if (exists(account)) {
            records.add(account, kind, content, node, id, Instant.EPOCH);
        }
    }

    @Override
    public void room(ImportedRoom room) throws ConsoleException {
        rooms.add(room);
    }

    @Override
    public void contact(BareJid account, Element item) throws ConsoleException {
        if (!item.name().equals("item")) {
            throw new IllegalArgumentException("a roster consists of items");
        }
        add(account, MigratedRecordType.CONTACTS, item);
    }

    @Override
    public void subscriptionRequest(BareJid account, Element presence) throws ConsoleException {
        add(account, MigratedRecordType.SUBSCRIPTION_REQUESTS, presence);
    }

    @Override
    public void blocked(BareJid account, Jid jid) throws ConsoleException {
        add(
                account,
                MigratedRecordType.BLOCKED_ADDRESSES,
                Element.of("item", "urn:xmpp:blocking").build(),
                null,
                jid.toString());
    }

    @Override
    public void vCard(BareJid account, Element vCard) throws ConsoleException {
        add(account, MigratedRecordType.VCARDS, vCard);
    }

    @Override
    public void privateXml(BareJid account, Element element) throws ConsoleException {
        if (!element.namespace().equals(EJABBERD_BAN)) {
            add(account, MigratedRecordType.PRIVATE_XML, element);
        } else if (!element.children().isEmpty() && exists(account)) {
            // The record is not stored, because it may contain the password. Lifting a ban leaves an empty element.
            if (!dryRun) {
                Await.done(services.accounts().enable(account.toString(), false), Await.CHANGE_TIMEOUT);
            }
            skipped(
                    "the details of the ban of " + account,
                    "the account " + (dryRun ? "would be" : "is") + " disabled instead");
        }
    }

    @Override
    public void pepNode(BareJid account, ImportedPepNode node) throws ConsoleException {
        // Parse the JIDs now only to validate them, so that an invalid one is reported with its position in the input.
        node.affiliations().keySet().forEach(Jid::of);
        node.subscribers().forEach(Jid::of);
        List<Field> fields = new ArrayList<>();
        new TreeMap<>(node.options()).forEach((name, values) -> {
            if (NODE_OPTIONS.contains(name)
                    && !values.isEmpty()
                    && !values.get(0).isEmpty()) {
                fields.add(Field.result(
                        name, name.equals("pubsub#max_items") ? List.of(itemLimit(values.get(0))) : values));
            }
        });
        add(
                account,
                MigratedRecordType.PEP_NODES,
                DataForm.of(DataForm.Type.SUBMIT, PubSubNamespaces.NODE_CONFIG, null, null, fields)
                        .element(),
                node,
                "");
    }

    private static String itemLimit(String value) {
        return value.matches("[1-9][0-9]{0,8}") && Integer.parseInt(value) <= PubSubLimits.MAX_ITEMS_PER_NODE
                ? value
                : "max";
    }

    @Override
    public void pepItem(BareJid account, String node, String id, Element payload) throws ConsoleException {
        add(
                account,
                MigratedRecordType.PEP_ITEMS,
                payload,
                new ImportedPepNode(node, Map.of(), Map.of(), List.of()),
                id);
    }

    @Override
    public void archivePreferences(BareJid account, Element preferences) throws ConsoleException {
        add(account, MigratedRecordType.ARCHIVE_PREFERENCES, preferences);
    }

    @Override
    public void archivedMessage(BareJid account, String id, Instant time, Element message) throws ConsoleException {
        if (exists(account)) {
            archives.add(ArchiveImport.personal(account, id, time, message));
            report.add(MigratedRecordType.ARCHIVED_MESSAGES, 1);
        }
    }

    @Override
    public void offlineMessage(BareJid account, Instant time, Element message) throws ConsoleException {
        // Convert the message now only to validate it, so that an error is reported with its position in the input.
        MessageElementConverter.message(message, account);
        if (exists(account)) {
            records.add(account, MigratedRecordType.OFFLINE_MESSAGES, message, null, "", time);
        }
    }

    @Override
    public void roomMessage(
            BareJid room, String id, Instant time, String nickname, @Nullable Jid sender, Element message)
            throws ConsoleException {
        if (isKnown(room, rooms.contains(room))) {
            archives.add(rooms.message(room, id, time, nickname, sender, message));
            report.add(MigratedRecordType.ROOM_MESSAGES, 1);
        }
    }

    @Override
    public void skipped(String what, String reason) {
        report.skipped(what, reason);
    }

    @Override
    public void close() {
        records.close();
    }
}
