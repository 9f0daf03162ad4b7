# shellcheck shell=bash
start_registry
