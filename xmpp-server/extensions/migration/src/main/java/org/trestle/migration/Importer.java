package org.trestle.migration;

import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.groups.imports.GroupImport;
import org.trestle.feature.imports.AccountCreator;
import org.trestle.feature.imports.ImportMemory;
import org.trestle.feature.imports.ImportedAccount;
import org.trestle.feature.imports.ImportedGroup;
import org.trestle.feature.imports.ImportedPepNode;
import org.trestle.feature.imports.ImportedRoom;
import org.trestle.feature.imports.ImportedRoomMessage;
import org.trestle.feature.imports.MessageElementConverter;
import org.trestle.feature.imports.MigratedRecordType;
import org.trestle.feature.imports.MigrationDependencies;
import org.trestle.feature.imports.MigrationReport;
import org.trestle.feature.muc.imports.RoomImport;
import org.trestle.feature.pubsub.imports.PepNodeConverter;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportSource;
import org.trestle.migration.source.ImportXmlElements;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Validates the data that an {@link ImportSource} reads, and writes it to the cluster. It runs on the command's thread,
 * so waiting for commits applies backpressure to the reading.
 */
final class Importer implements ImportSink, AutoCloseable {
    private static final Set<String> SUBSCRIPTIONS = Set.of("none", "to", "from", "both");
    private static final Set<String> ARCHIVE_RULES = Set.of("always", "never", "roster");

    private final MigrationDependencies services;
    private final MigrationReport report;
    private final ImportMemory memory;
    private final boolean dryRun;
    private final Set<String> domains;
    private final AccountCreator accounts;
    private final RoomImport rooms;
    private final GroupImport groups;
    private final ArchiveImport archives;
    private final AccountRecordBuffer records;

    /**
     * The unknown accounts and rooms whose data has already been reported as skipped, so that each is reported only
     * once.
     */
    private final Set<BareJid> unknownOwners = new HashSet<>();

    private final Set<BareJid> withOfflineMessages = new HashSet<>();

    /** @param ignoreUnknown whether an unknown setting is assumed not to restrict its account or room */
    Importer(
            MigrationDependencies services,
            MigrationReport report,
            ImportMemory memory,
            boolean dryRun,
            boolean ignoreUnknown) {
        this.memory = memory;
        this.services = services;
        this.report = report;
        this.dryRun = dryRun;
        this.domains = Set.copyOf(services.settings().domainNames());
        this.accounts = new AccountCreator(services, report, memory, dryRun, ignoreUnknown);
        this.rooms = new RoomImport(services, report, memory, dryRun, ignoreUnknown);
        this.groups = new GroupImport(services, accounts, rooms, report, dryRun);
        this.archives = new ArchiveImport(services.store(), dryRun);
        this.records = new AccountRecordBuffer(services, report, dryRun);
    }

    void run(ImportSource source) throws IOException, ConsoleException {
        source.readOwners(this);
        accounts.flush();
        source.readData(this);
        records.flush();
        archives.finish();
        records.linkOfflineMessages(List.copyOf(withOfflineMessages));
        Await.appliedEverywhere(services.cluster());
    }

    @Override
    public ImportMemory memory() {
        return memory;
    }

    @Override
    public void attempt(Supplier<String> what, Step step) throws ConsoleException {
        ImportSink.super.attempt(what, step);
        report.progress();
    }

    @Override
    public void account(ImportedAccount imported) throws ConsoleException {
        BareJid account = imported.jid();
        if (!domains.contains(account.domain())) {
            addUnknownOwner(account);
            skipped(
                    account + " and its data",
                    "this cluster does not serve " + account.domain()
                            + "; add it with \"xmpp domain\" or \"xmpp multi_domain add\" first");
            return;
        }
        accounts.add(imported);
    }

    private boolean addUnknownOwner(BareJid owner) {
        boolean added = unknownOwners.add(owner);
        if (added) {
            memory.retain(2L * ImportMemory.ENTRY_BYTES, owner.toString());
        }
        return added;
    }

    private boolean exists(BareJid account) {
        return isKnown(account, accounts.exists(account.toString()));
    }

    private boolean isKnown(BareJid owner, boolean known) {
        if (!known && addUnknownOwner(owner)) {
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
        String subscription = item.attribute("subscription");
        if (subscription != null && !SUBSCRIPTIONS.contains(subscription)) {
            throw new IllegalArgumentException("the subscription state " + subscription + " is unknown");
        }
        add(account, MigratedRecordType.CONTACTS, item);
    }

    @Override
    public void subscriptionRequest(BareJid account, Element presence) throws ConsoleException {
        if (!"subscribe".equals(presence.attribute("type"))) {
            throw new IllegalArgumentException("the presence is not a subscription request");
        }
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
    public void vCard(BareJid owner, Element vCard) throws ConsoleException {
        if (rooms.contains(owner)) {
            rooms.addVCard(owner, vCard);
        } else {
            add(owner, MigratedRecordType.VCARDS, vCard);
        }
    }

    @Override
    public void privateXml(BareJid account, Element element) throws ConsoleException {
        if (!element.namespace().equals(ImportXmlElements.EJABBERD_BAN)) {
            add(account, MigratedRecordType.PRIVATE_XML, element);
        } else if (ImportXmlElements.isBan(element) && exists(account)) {
            // The record is not stored, because it may contain the password. The account is already disabled, unless
            // the input lacks it, as it does if ejabberd took its accounts from LDAP.
            accounts.disable(account.toString());
            skipped(
                    "the details of the ban of " + account,
                    "the account " + (dryRun ? "would be" : "is") + " disabled instead");
        }
    }

    @Override
    public void pepNode(BareJid account, ImportedPepNode node) throws ConsoleException {
        PepNodeConverter converter = new PepNodeConverter(report, account, node);
        add(account, MigratedRecordType.PEP_NODES, converter.form(), converter.withValidMembers(), "");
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
        String rule = String.valueOf(preferences.attribute("default"));
        boolean known = ARCHIVE_RULES.contains(rule);
        if (!known) {
            skipped("the archive preference " + rule + " of " + account, "it is unknown, so never is used");
        }
        add(
                account,
                MigratedRecordType.ARCHIVE_PREFERENCES,
                known
                        ? preferences
                        : new Element(
                                preferences.namespace(),
                                preferences.name(),
                                List.of(new Attribute("default", "never")),
                                preferences.content()));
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
            if (withOfflineMessages.add(account)) {
                memory.retain(ImportMemory.ENTRY_BYTES, account.toString());
            }
            records.add(account, MigratedRecordType.OFFLINE_MESSAGES, message, null, "", time);
        }
    }

    @Override
    public void roomMessage(BareJid room, ImportedRoomMessage message) throws ConsoleException {
        if (isKnown(room, rooms.contains(room))) {
            archives.add(rooms.message(room, message));
            report.add(MigratedRecordType.ROOM_MESSAGES, 1);
        }
    }

    @Override
    public void group(ImportedGroup group) throws ConsoleException {
        memory.retain(ImportMemory.ENTRY_BYTES, group.name());
        groups.add(group);
    }

    @Override
    public void skippedField(String kind, String field, Supplier<String> position) {
        report.skippedField(kind, field, position);
    }

    @Override
    public void leftOut(String kind, String name) {
        report.leftOut(kind, name);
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
