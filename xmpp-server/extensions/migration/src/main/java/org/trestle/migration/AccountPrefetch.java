package org.trestle.migration;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.admin.backup.ArchivePager;
import org.trestle.feature.pubsub.AccountPepDataAccess;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.Store;

/**
 * Starts reading an account's stored data before an export reaches the account, because waiting for each read would take longer than the
 * read itself. It holds one page of the archive, and the profile if that is small.
 */
final class AccountPrefetch {
    private static final int MAX_PREFETCHED_PROFILE_BYTES = 64 << 10;

    record Profile(Optional<Element> vCard, List<Element> privateXml, List<AccountPepDataAccess.NodeContent> nodes) {
        private static final Profile EMPTY = new Profile(Optional.empty(), List.of(), List.of());
    }

    private final AccountPepDataAccess content;
    private final BareJid account;
    private final ArchivePager archive;

    /** The result is empty if the profile is too large to be read early. */
    private final CompletionStage<Optional<Profile>> smallProfile;

    AccountPrefetch(Store store, AccountPepDataAccess content, BareJid account) {
        this.content = content;
        this.account = account;
        archive = new ArchivePager(store, ArchiveIdentifier.messagesOf(account.toString()));
        // Two keys suffice to tell whether the account has other records than that of the import.
        smallProfile = store.read(new KeyValueQuery(account.toString(), List.of(), "", "", false, 2))
                .thenCompose(this::readIfSmall);
    }

    private CompletionStage<Optional<Profile>> readIfSmall(KeyValueQueryResult keys) {
        if (keys.records().stream().allMatch(record -> record.key().equals(ImportedRecordTracker.KEY))) {
            return CompletableFuture.completedFuture(Optional.of(Profile.EMPTY));
        }
        return keys.ownerBytes() > MAX_PREFETCHED_PROFILE_BYTES
                ? CompletableFuture.completedFuture(Optional.empty())
                : readProfile().thenApply(Optional::of);
    }

    private CompletionStage<Profile> readProfile() {
        CompletionStage<Optional<Element>> vCard = content.vCard(account);
        CompletionStage<List<Element>> privateXml = content.privateXml(account);
        return content.nodes(account)
                .thenCompose(nodes -> vCard.thenCombine(privateXml, (card, xml) -> new Profile(card, xml, nodes)));
    }

    BareJid account() {
        return account;
    }

    ArchivePager archive() {
        return archive;
    }

    /** Waits for the profile. */
    Profile profile() throws ConsoleException {
        Optional<Profile> small = Await.done(smallProfile, Await.CHANGE_TIMEOUT);
        return small.isPresent() ? small.get() : Await.done(readProfile(), Await.CHANGE_TIMEOUT);
    }
}
