/**
 * The TURN relay as part of a node: its replicated settings (users, keys, realm and announced relays), its commands and
 * its checks.
 */
@NullMarked
package org.trestle.feature.turn;

import org.jspecify.annotations.NullMarked;
