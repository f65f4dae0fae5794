package io.tideline.lab.bench.messenger;

/** A message in its place. Users and conversations are numbered from 0, messages from 1. */
record Line(int conversation, long id, int sender, String text) {}
