package org.trestle.auth.ldap;

import java.util.List;
import java.util.Map;

/**
 * The users of a directory.
 *
 * @param users the entries by login name; a name with several entries is ambiguous
 * @param complete false if the server's size limit has truncated the search, so that only known users were looked up
 * @param rejected the entries that have no usable login name, each as its DN with the reason
 */
public record LdapUserListing(Map<String, List<LdapUser>> users, boolean complete, List<String> rejected) {}
