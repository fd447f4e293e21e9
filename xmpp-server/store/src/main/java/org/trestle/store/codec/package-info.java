/** The binary forms of the store's operations, queries and record IDs. */
@NullMarked
package org.trestle.store.codec;

import org.jspecify.annotations.NullMarked;
