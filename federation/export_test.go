package federation

// RootsUpTo is Roots with a limit that a test can reach.
var RootsUpTo = rootsUpTo
