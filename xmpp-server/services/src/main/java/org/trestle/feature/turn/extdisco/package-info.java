/**
 * Implements External Service Discovery (XEP-0215). It gives the clients and components of this node the available
 * relays with individual credentials, and pushes changes.
 */
@NullMarked
package org.trestle.feature.turn.extdisco;

import org.jspecify.annotations.NullMarked;
