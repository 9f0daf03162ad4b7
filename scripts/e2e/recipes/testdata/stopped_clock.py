"""Runs a program with its clock stopped at SIGN_AT. Only time.sleep moves the clock."""
import os
import runpy
import sys
import time

now = float(os.environ["SIGN_AT"])


def sleep(seconds):
    global now
    now += seconds


time.time = lambda: now
time.sleep = sleep
sys.argv.pop(0)
runpy.run_path(sys.argv[0], run_name="__main__")
