package org.trestle.auth.accounts;

/**
 * An account as it appears in a listing.
 *
 * @param jid the normalised bare JID
 * @param admin whether it may administer the server
 * @param status whether it is disabled, and when it expires
 */
public record Account(String jid, boolean admin, AccountStatus status) {}
