/** Stores pubsub nodes, items, vCards and private XML as key-value records of the account that they belong to. */
@NullMarked
package org.trestle.feature.pubsub.store;

import org.jspecify.annotations.NullMarked;
