/* The rules that save a follower its second round trip (zab.md 2.7, 4.1), for reconfiguration.pml.
 * There, an entry is committed once a quorum has it. Here, servers learn that, and may tell clients.
 */

byte known[EPOCHS + 1];   /* length of the prefix that the leader knows to be committed */
byte offered[EPOCHS + 1]; /* and of the one that it has offered */
byte seen_epoch;          /* the newest entry that any client may have seen */
byte seen_length = 1;

/* The one barrier. */
byte asked_in;            /* its epoch; 0 = not asked yet */
byte needed_epoch;        /* what had been seen by then */
byte needed_length;
byte barrier_length;      /* 0 = the leader has not received it */
byte confirmers;

#define STILL_LEADS(e) (LEADS(e) && on[me].promise == (e))
#define STILL_FOLLOWS(e) (IS_ALIVE(me) && made[e].leader != 0 && on[me].promise == (e))
#define SERVES(e) (known[e] > 0)
#define PAIR(e) COUNTED(BIT(me) | BIT(made[e].leader - 1))
#define SMALLER(a, b) ((a) < (b) -> (a) : (b))

inline tell_clients(e, size) {
    assert(size <= canon_length && made[canon_epoch].epoch[size - 1] == made[e].epoch[size - 1]);
    if
    :: size > seen_length -> seen_epoch = made[e].epoch[size - 1]; seen_length = size
    :: else
    fi
}

#ifdef OFFER_BEFORE_DURABLE
#define DURABLE(e) made[e].length
#else
#define DURABLE(e) (IS_PREFIX(me, e) -> on[me].length : 0)
#endif

#if defined(OFFER_BEFORE_EPOCH_START)
#define IS_SETTLED(e) (!IN_JOINT_PHASE(e))
#elif defined(OFFER_DURING_CHANGE)
#define IS_SETTLED(e) SERVES(e)
#else
#define IS_SETTLED(e) (SERVES(e) && !IN_JOINT_PHASE(e) && SAME_CONFIGURATIONS(e, known[e] - 1, LAST(e)))
#endif

#ifdef OFFER_WITHOUT_QUORUM
#define GETS_OFFER(e) true
#else
#define GETS_OFFER(e) MAJORITY(PAIR(e), made[e].before[offered[e] - 1])
#endif

#ifdef BARRIER_AT_COMMIT
#define BARRIER_PLACE(e) known[e]
#else
#define BARRIER_PLACE(e) (offered[e] > known[e] -> offered[e] : known[e])
#endif

#ifdef ASKER_WITH_LATER_PROMISE
#define MAY_ASK(e) (IS_ALIVE(me) && made[e].leader != 0 && on[me].promise >= (e))
#else
#define MAY_ASK(e) STILL_FOLLOWS(e)
#endif

#ifdef ASKER_WITHOUT_QUORUM
#define IS_CONFIRMED(e) (confirmers != BIT(me))
#else
#define IS_CONFIRMED(e) \
    (MAJORITY(COUNTED(confirmers), made[e].before[LAST(e)]) \
        && MAJORITY(COUNTED(confirmers), made[e].after[LAST(e)]))
#endif

#define SHORTCUT(e) \
    :: d_step { \
        STILL_LEADS(e) && made[e].committed > known[e] -> \
        known[e] = made[e].committed; \
        tell_clients(e, known[e]) \
    } \
    :: d_step { \
        STILL_LEADS(e) && IS_SETTLED(e) && DURABLE(e) > offered[e] && DURABLE(e) > known[e] -> \
        offered[e] = DURABLE(e) \
    } \
    :: d_step { \
        STILL_FOLLOWS(e) && offered[e] > 0 && on[me].length > 0 && IS_PREFIX(me, e) \
            && GETS_OFFER(e) -> \
        k = SMALLER(on[me].length, offered[e]); \
        tell_clients(e, k); \
        k = 0 \
    } \
    :: d_step { \
        asked_in == 0 && MAY_ASK(e) -> \
        asked_in = e; \
        needed_epoch = seen_epoch; \
        needed_length = seen_length; \
        confirmers = BIT(me) \
    } \
    :: d_step { \
        asked_in == (e) && barrier_length == 0 && STILL_LEADS(e) && SERVES(e) -> \
        barrier_length = BARRIER_PLACE(e); \
        confirmers = confirmers | BIT(me) \
    } \
    :: d_step { \
        asked_in == (e) && barrier_length > 0 && STILL_FOLLOWS(e) && !(confirmers & BIT(me)) -> \
        confirmers = confirmers | BIT(me) \
    } \
    :: d_step { \
        asked_in == (e) && barrier_length > 0 && STILL_LEADS(e) && IS_CONFIRMED(e) -> \
        assert(needed_epoch < (e) || (needed_epoch == (e) && needed_length <= barrier_length)) \
    }
