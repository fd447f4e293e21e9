/**
 * Moves accounts and rooms between servers: the commands {@code xmpp import} and {@code xmpp export}.
 *
 * <p>An import names everything that it does not keep, and never widens access. An unknown access model of a PEP node
 * becomes {@code whitelist}, and an unknown archive preference {@code never}. A group is not merged into an existing one
 * with other members, and one of ejabberd gets a shared roster only if it displays itself. An offline message keeps the
 * stanza ID of its archived copy, so that clients show it once.
 */
@NullMarked
package org.trestle.migration;

import org.jspecify.annotations.NullMarked;
